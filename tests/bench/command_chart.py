"""The picture of a sweep of commands.py: a line for each family, and a dot for each of its rows."""

import html
import math
from statistics import median

LEFT, WIDTH, TOP, STEP = 100, 800, 64, 26
TICKS = (0.01, 0.1, 1, 5, 10, 100, 1000)
LOWEST, HIGHEST = 0.01, 3000  # a ratio beyond them lies on the edge
COLOURS = {"one at a time": "#1f6fb5", "in pipelines": "#e0922f"}

# By family, and then by the keys of COLOURS.
Ratios = dict[str, dict[str, list[float]]]


def x(ratio: float) -> int:
    shown = min(max(ratio, LOWEST), HIGHEST)
    return round(LEFT + WIDTH * math.log(shown / LOWEST, HIGHEST / LOWEST))


def chart(title: str, ratios: Ratios) -> str:
    """An SVG, with the dearest family first."""
    bottom = TOP + STEP * len(ratios)
    legend = []
    for way, colour in COLOURS.items():
        if rows := [ratio for ways in ratios.values() for ratio in ways[way]]:
            legend.append(f'<tspan fill="{colour}">● {way}: {len(rows)} rows, '
                          f"median {median(rows):.2f}</tspan>")
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {LEFT + WIDTH + 20} '
             f'{bottom + 28}" font-family="sans-serif" font-size="12">',
             '<rect width="100%" height="100%" fill="white"/>',
             f'<text x="{LEFT}" y="24" font-size="14" font-weight="bold">{html.escape(title)}</text>',
             f'<text x="{LEFT}" y="46">{" ".join(legend)}</text>']
    for tick in TICKS:
        parts += [f'<path d="M{x(tick)} {TOP}V{bottom}" stroke="black" '
                  f'opacity="{0.8 if tick == 1 else 0.15}"/>',
                  f'<text x="{x(tick)}" y="{bottom + 16}" text-anchor="middle">{tick:,}</text>']
    families = sorted(ratios, key=lambda name: -median(sum(ratios[name].values(), [])))
    for number, family in enumerate(families):
        y = TOP + STEP * number + STEP // 2
        parts.append(f'<text x="{LEFT - 10}" y="{y + 4}" text-anchor="end">{family}</text>')
        for line, (way, colour) in zip((y - 4, y + 4), COLOURS.items()):
            dots = "".join(f"M{x(ratio)} {line}h0" for ratio in sorted(ratios[family][way]))
            parts.append(f'<path d="{dots}" stroke="{colour}" stroke-width="6" '
                         'stroke-linecap="round" opacity="0.7"/>')
    return "\n".join([*parts, "</svg>\n"])
