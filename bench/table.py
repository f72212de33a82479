"""Formats figures as tables, for the terminal and for Markdown."""

from collections.abc import Callable, Sequence

from results import MINIMAL, POSTHORN, Figure, Results

Table = list[list[str]]  # the first row is the header


def number(value: float) -> str:
    """Formats with about three significant digits."""
    return f"{value:,.{0 if abs(value) >= 100 else 1 if abs(value) >= 10 else 2}f}"


def times(ratio: float | None) -> str:
    return "" if ratio is None else f"{ratio:,.{0 if ratio >= 20 else 1 if ratio >= 2 else 2}f}×"


def connections(n: int) -> str:
    return f"{n} connection{'s' * (n > 1)}"


def quantity(figure: Figure, server: str) -> str:
    if server in figure.values:
        return f"{number(figure.values[server])} {figure.unit}".replace(" /", "/").strip()
    return figure.failures.get(server, "")


def share(figure: Figure) -> str:
    if fraction := figure.ratio_to(MINIMAL):
        return f"{fraction:.0%} of {quantity(figure, MINIMAL)}"
    return figure.failures.get(MINIMAL, "")


def aim(figure: Figure) -> str:
    if figure.aim_value:
        return f"{figure.aim_value:g} {figure.unit}".strip()
    if figure.aim_share:
        return f"{figure.aim_share:.0%}"
    return f"{figure.aim_times:g}×" if figure.aim_times else ""


def verdict(figure: Figure) -> str:
    return aim(figure) + {True: ", met", False: ", missed", None: ""}[figure.meets_aim()]


def tabulate(figures: Sequence[Figure], omitted: Sequence[str] = ()) -> Table:
    """Returns the table of the figures, without empty and omitted columns."""
    peers = {server for figure in figures for server in (*figure.values, *figure.failures)} - {POSTHORN, MINIMAL}
    columns: dict[str, Callable[[Figure], str]] = {"Work": lambda figure: figure.title}
    for server in POSTHORN, *sorted(peers):
        columns[server] = lambda figure, server=server: quantity(figure, server)
    columns |= {"Ratio": lambda figure: times(figure.ratio()), "Share": share, "Aim": verdict}
    used = {header: cell for header, cell in columns.items() if header not in omitted and any(map(cell, figures))}
    return [list(used), *([cell(figure) for cell in used.values()] for figure in figures)]


def markdown(table: Table) -> str:
    header, *rows = table
    alignment = ["---", *["---:"] * (len(header) - 1)]
    return "\n".join(f"| {' | '.join(row)} |" for row in (header, alignment, *rows))


def plain_text(table: Table) -> str:
    widths = [max(map(len, column)) for column in zip(*table, strict=True)]
    return "\n".join("  ".join([row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:])]).rstrip() for row in table)


def print_tables(results: Results) -> None:
    for heading, figures in results.sections.items():
        print(f"\n{heading}\n{plain_text(tabulate(figures))}")
    print("\nRatio: how many times better than the best peer. Share: of the minimal server.")
