/* An event or a contact as a tree of content lines (RFC 5545 3.1, RFC 6350 3.3).
 *
 * A line keeps its parameters and its value as they were written, until it is replaced.  ical.js would rewrite all of them, and
 * the node would take each for a change that can conflict in a merge. */

export interface Line {
  readonly group: string; // "item1.", or empty
  readonly name: string; // in capitals
  readonly spelling?: string; // of the name, if it was read
  readonly params: string; // ";TYPE=home"
  readonly value: string; // still escaped
}

const LINE = /^([\w-]+\.)?([\w-]+)((?:;(?:"[^"]*"|[^:"])*)?):(.*)$/s;
const PARAM = /;([^=;]*)(?:=((?:"[^"]*"|[^;"])*))?/g;
const LINE_BYTES = 75;

export function escapeText(text: string): string {
  return text
    .replace(/[\\;,]/g, '\\$&')
    .replace(/\r\n?|\n/g, '\\n')
    .replace(/(?![\t])\p{Cc}/gu, '');
}

export function unescapeText(value: string): string {
  return value.replace(/\\(.)/gs, (_, letter: string) => (/n/i.test(letter) ? '\n' : letter));
}

/* Splits a structured value or a list.  The parts stay escaped. */
export function partsOf(value: string, separator: ';' | ','): string[] {
  return [...`${value}${separator}`.matchAll(new RegExp(`((?:\\\\.|[^\\\\${separator}])*)${separator}`, 'gs'))].map(
    ([, part = '']) => part,
  );
}

/* Returns a parameter's value (RFC 6868), or the values of several with commas between them. */
export function paramOf(line: Line | undefined, name: string): string {
  return [...(line?.params.matchAll(PARAM) ?? [])]
    .flatMap(([, key = '', value = '']) => (key.toUpperCase() === name ? [value.replaceAll('"', '')] : []))
    .join()
    .replace(/\^([n'^])/g, (_, code: string) => ({ n: '\n', "'": '"' })[code] ?? '^');
}

/* Returns `params` with other values for some of them.  An empty value removes the parameter. */
export function withParams(params: string, values: Record<string, string>): string {
  const kept = params.replace(PARAM, (whole, key: string) => (key.toUpperCase() in values ? '' : whole));
  const added = Object.entries(values).map(([name, text]) => {
    const value = text.replace(/\p{Cc}/gu, ' ').replace(/[\^"]/g, (letter) => (letter === '^' ? '^^' : "^'"));

    return value && `;${name}=${/[:;,]/.test(value) ? `"${value}"` : value}`;
  });

  return kept + added.join('');
}

function writeLine({ group, name, spelling = name, params, value }: Line): string {
  let text = '';
  let bytes = 0;

  for (const letter of `${group}${spelling}${params}:${value}`) {
    const code = letter.codePointAt(0) ?? 0;
    const size = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;

    if (bytes + size > LINE_BYTES) [text, bytes] = [`${text}\r\n `, 1];
    text += letter;
    bytes += size;
  }
  return `${text}\r\n`;
}

export class Component {
  lines: Line[] = [];
  children: Component[] = [];

  constructor(readonly name: string) {}

  all(name: string): Line[] {
    return this.lines.filter((line) => line.name === name);
  }

  first(name: string): Line | undefined {
    return this.lines.find((line) => line.name === name);
  }

  text(name: string): string {
    return unescapeText(this.first(name)?.value ?? '');
  }

  /* For a value from a fixed set, such as STATUS. */
  word(name: string): string {
    return this.text(name).trim().toUpperCase();
  }

  within(name: string): Component[] {
    return this.children.filter((child) => child.name === name);
  }

  add(name: string, value: string, params = ''): this {
    this.lines.push({ group: '', name, params, value });
    return this;
  }

  remove(...names: string[]): this {
    this.lines = this.lines.filter((line) => !names.includes(line.name));
    return this;
  }

  /* Changes one of its lines; without `changes`, removes it. */
  change(line: Line, changes?: Partial<Line>): void {
    this.lines = this.lines.flatMap((other) => (other !== line ? [other] : changes ? [{ ...line, ...changes }] : []));
  }

  /* Replaces the lines of that name.  An empty value removes them. */
  set(name: string, value: string, params = ''): this {
    return value ? this.remove(name).add(name, value, params) : this.remove(name);
  }

  /* Changes the value of the first line of that name, and keeps its parameters and the other lines.  An empty value removes it. */
  setFirst(name: string, value: string): this {
    const line = this.first(name);

    if (!line) return this.set(name, value);
    this.change(line, value ? { value } : undefined);
    return this;
  }

  copy(): Component {
    return Object.assign(new Component(this.name), {
      lines: [...this.lines],
      children: this.children.map((one) => one.copy()),
    });
  }

  toString(): string {
    const mark = (name: string): string => writeLine({ group: '', name, params: '', value: this.name });

    return [mark('BEGIN'), ...this.lines.map(writeLine), ...this.children, mark('END')].join('');
  }
}

/* Returns the first component of a text.  What is no content line is left out; the node stores no such text. */
export function parse(text: string): Component {
  const file = new Component('');
  const open = [file];

  for (const unfolded of text.replace(/(?:\r\n?|\n)[ \t]|^\ufeff/g, '').split(/[\r\n]+/)) {
    const [, group = '', written, params = '', value = ''] = unfolded.match(LINE) ?? [];
    const name = written?.toUpperCase();
    const parent = open.at(-1) ?? file;

    if (name === 'BEGIN') {
      const child = new Component(value.trim().toUpperCase());

      parent.children.push(child);
      open.push(child);
    } else if (name === 'END') open.pop();
    else if (name) parent.lines.push({ group, name, spelling: written, params, value });
  }
  return file.children[0] ?? file;
}
