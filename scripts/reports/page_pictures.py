#!/usr/bin/env python3
"""Takes a picture of a run's page, at the width of a README. Needs Chromium and Pillow.

A .png shows the page down to the end of its steps or, with --keys, its diagram after those keys.
A .gif plays the steps.
"""
import argparse
import io
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests/support"))
from browser import Browser  # noqa: E402

WIDTH = 880
ONLY_THE_STEP = """header, nav, .board > p, .scene:not([aria-current="true"]) { display: none }
  .scene { height: 100px; margin-bottom: 8px; font-size: 14px }"""


def screenshot(browser, style, last):
    from PIL import Image
    browser.evaluate(f"document.querySelector('style').append(`{style}`)")
    browser.next_frame()
    bottom = browser.evaluate(f"document.querySelector('{last}').getBoundingClientRect().bottom")
    picture = Image.open(io.BytesIO(browser.screenshot())).convert("RGB")
    return picture.crop((0, 0, WIDTH, bottom + 6))


def frames(browser):
    """Yields pictures with their milliseconds. Each step stays as long as it takes to read."""
    shares = browser.evaluate("views[0].opening.scenes.map(s => views[0].scale.share(s.time))")
    for i, share in enumerate(shares):
        browser.evaluate(f"views[0].nextScene({i} - views[0].sceneIndex)")
        picture = screenshot(browser, ONLY_THE_STEP, "canvas")
        yield picture, 1000 + 20 * len(browser.evaluate(
            "document.querySelector('.scene[aria-current=true]').textContent"))
        while (share := share + 0.02) < [*shares, 1][i + 1]:
            browser.evaluate(f"views[0].uncover({share})")
            yield screenshot(browser, "", "canvas"), 70
    yield screenshot(browser, "", "canvas"), 3000


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("page")
    parser.add_argument("picture")
    parser.add_argument("--keys", default="")
    options = parser.parse_args()
    browser = Browser()
    try:
        browser.open(options.page, size=(WIDTH, 1400))
        browser.key(*options.keys)
        if options.picture.endswith(".gif"):
            pictures, times = zip(*frames(browser))
            palette = pictures[-1].quantize(128)
            first, *rest = (each.quantize(palette=palette, dither=0) for each in pictures)
            first.save(options.picture, save_all=True, append_images=rest, duration=times, loop=0)
        elif options.keys:
            screenshot(browser, "header, nav { display: none }", "canvas").save(options.picture)
        else:
            screenshot(browser, "", ".scenes").save(options.picture)
        if browser.errors:
            sys.exit(f"{options.page}: {browser.errors}")
    finally:
        browser.close()


if __name__ == "__main__":
    main()
