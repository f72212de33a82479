/* Starts the browser, and provides the helpers that all of these scripts share.
 *
 *     node people.mjs '{"url": "https://north.example.org:1234/", "user": "ada@example.org", "password": "…"}'
 *
 * test_pages.py runs the scripts; they throw on failure.  Each line that a script prints is a request to the test, and the
 * script continues when the test answers with a line. */
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

import { chromium } from '../../web/node_modules/playwright-core/index.mjs';

const AXE = readFileSync(new URL('../../web/node_modules/axe-core/axe.min.js', import.meta.url), 'utf8');
const LAPTOP = { width: 1366, height: 768 };
export const SOON_MS = 60_000; // timeout, allowing for a busy machine

export const facts = JSON.parse(process.argv[2]);
const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

/* Sends a request to the test, and waits until it is done. */
export async function please(what) {
  console.log(what);
  return (await lines.next()).value;
}

/* `facts.ports`, such as { 'south.example.org': 1234 }, gives the test ports of nodes that a page discovers by itself. */
const names = [...Object.entries(facts.ports ?? {}).map(([name, port]) => `MAP ${name} 127.0.0.1:${port}`), 'MAP * 127.0.0.1'];

/* Chromium reads only the last --disable-features, so this repeats the features that Playwright needs to be off. */
const DISABLED_FEATURES = [
  'AvoidUnnecessaryBeforeUnloadCheckSync,BoundaryEventDispatchTracksNodeRemoval,DestroyProfileOnBrowserClose',
  'DialMediaRouteProvider,GlobalMediaControls,HttpsUpgrades,LensOverlay,MediaRouter,OptimizationHints,PaintHolding',
  'RenderDocument,ThirdPartyStoragePartitioning,Translate',
  // The pages of the invisible address bar cost two thirds of a window's start.
  'PreloadTopChromeWebUI,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,WebUIOmniboxPopup',
];

/* Runs `work` with a logged-out page.  All host names resolve to this machine; nothing else is requested.
 * `isHostile`: the browser may report that it blocked something.  `trustsAll`: any certificate counts as valid,
 * which service workers and passkeys need. */
export async function browse(work, { isHostile = false, trustsAll = false, ...options } = {}) {
  const browser = await chromium.launch({
    executablePath: facts.chromium,
    env: { ...process.env, FONTCONFIG_FILE: fileURLToPath(new URL('fonts.conf', import.meta.url)) },
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      `--disable-features=${DISABLED_FEATURES}`,
      ...(trustsAll || options.serviceWorkers === 'allow' ? ['--ignore-certificate-errors'] : []),
      ...(facts.usesDns ? [] : [`--host-resolver-rules=${names.join(', ')}`]), // DNS: only in a private network
    ],
  });
  try {
    // With a service worker, page.route() would miss the requests for the app's files.
    const usual = { ignoreHTTPSErrors: true, bypassCSP: false, locale: 'en-GB', serviceWorkers: 'block' };
    const context = await browser.newContext({ ...usual, ...options });
    const page = await context.newPage();
    const wrong = [];
    const pending = new Set();

    page.on('request', (request) => pending.add(request));
    for (const event of ['requestfinished', 'requestfailed']) page.on(event, (request) => pending.delete(request));
    context.setDefaultTimeout(SOON_MS);
    page.on('pageerror', (error) => wrong.push(error.stack));
    page.on('console', (said) => !isHostile && /Content Security Policy/.test(said.text()) && wrong.push(said.text()));
    await page.goto(facts.url);
    await work(page, context).catch(async (why) => {
      // A timeout names only what is missing; the page's own messages usually say why.
      const shown = await page
        .locator('[role=alert], [role=status]')
        .allInnerTexts()
        .catch(() => []);
      console.error(`The page shows: ${JSON.stringify([...shown.filter(Boolean), ...wrong])}`);
      for (const request of pending)
        console.error(`No response to ${request.url()} ${request.postData()?.slice(0, 200) ?? ''}`);
      throw why;
    });
    if (wrong.length) throw new Error(wrong.join('\n'));
  } finally {
    await browser.close();
    process.stdin.destroy();
  }
}

/* Waits until the page with this title has focused its heading, which would interrupt typing. */
export function arrived(page, title) {
  return page.waitForFunction((text) => document.title === `${text} – Posthorn`, title);
}

export async function login(page, user = facts.user, password = facts.password) {
  await page.getByRole('button', { name: 'Log in' }).waitFor(); // the page before a logout may have such fields too
  await arrived(page, 'Log in');
  await page.getByLabel('Email address').fill(user);
  await page.getByLabel('Password').fill(password);
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByRole('navigation').first().waitFor();
}

/* Gives the page a virtual WebAuthn authenticator, whose user always agrees. */
export async function addAuthenticator(page, more = {}) {
  const usual = { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true };
  const devtools = await page.context().newCDPSession(page);

  await devtools.send('WebAuthn.enable');
  const added = await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { ...usual, isUserVerified: true, ...more },
  });

  return { remove: () => devtools.send('WebAuthn.removeVirtualAuthenticator', added) };
}

/* Opens a page by its route, and waits until it has loaded. */
export async function open(page, ...place) {
  await page.evaluate(async (hash) => {
    const before = location.hash;

    location.hash = hash;
    // Until this event, the heading with the focus is that of the previous page.
    if (location.hash !== before) await new Promise((resolve) => addEventListener('hashchange', resolve, { once: true }));
  }, place.map(encodeURIComponent).join('/'));
  await page.waitForFunction((hash) => location.hash === `#${hash}`, place.map(encodeURIComponent).join('/'));
  await page.locator('h1:focus').waitFor();
  await page
    .getByText(/Loading…|Working…/)
    .first()
    .waitFor({ state: 'detached' });
}

/* Types into the fields of a form, by their labels.  { choose } picks an option, { files } uploads, a boolean ticks. */
export async function fill(where, values) {
  for (const [label, value] of Object.entries(values)) {
    const field = where.getByLabel(label, { exact: true });

    if (value.choose) await field.selectOption({ label: value.choose });
    else if (value.files) await field.setInputFiles(value.files);
    else if (typeof value === 'boolean') await field.setChecked(value);
    else await field.fill(value);
  }
}

/* Fills in and submits the form or dialog with this name, and waits for its result or its question.  A dialog is opened first
 * if need be. */
export async function submit(page, name, values, button) {
  const named = (role, text) => page.getByRole(role, { name: text, exact: true });
  const form = named('dialog', name).or(named('form', name));
  const opener = named('button', `${name}…`).or(named('button', `Change: ${name}`));

  await form.or(opener).first().waitFor();
  if (!(await form.count())) await opener.click();
  await fill(form, values);
  const pressed = await form.getByRole('button', { name: button, exact: true }).elementHandle();

  await pressed.click();
  await page.waitForFunction(
    (element) =>
      !element.isConnected ||
      element.ariaDisabled === 'false' ||
      [...document.querySelectorAll('dialog')].some((dialog) => !dialog.contains(element)),
    pressed,
  );
}

/* Returns the value of a fact on a page of the console. */
export function fact(page, label) {
  return page.locator(`.facts dt:text-is("${label}") + dd`);
}

/* Checks that a page of the console fits two screens of a laptop, and its navigation one. */
export async function checkHeight(page, name) {
  await page.setViewportSize(LAPTOP);
  const height = await page.evaluate(() => document.documentElement.scrollHeight);

  if (height > 2 * LAPTOP.height) throw new Error(`${name} is ${height} pixels high`);
  same(
    await page.locator('.sidebar nav').evaluate((nav) => nav.scrollHeight > nav.clientHeight),
    false,
    'the navigation scrolls',
  );
}

/* Checks for axe's accessibility violations, and for a page wider than the screen. */
export async function check(page, name) {
  const found = await page.evaluate(`${AXE}; axe.run().then(({ violations }) => violations.map(
    ({ id, help, nodes }) => id + ': ' + help + ' ' + nodes.map(({ html }) => html).join(' ')))`);

  if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) found.push('it is wider than the screen');
  if (found.length) throw new Error(`${name}: ${found.join('\n')}`);
}

export function same(is, wanted, what) {
  if (is !== wanted) throw new Error(`${what}: ${JSON.stringify(is)}, not ${JSON.stringify(wanted)}`);
}
