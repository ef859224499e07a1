"""Runs `forks.py` under gevent, where the parent's greenlets live on in each child."""

from gevent import monkey

monkey.patch_all()


def main():
    import pathlib
    import runpy

    runpy.run_path(str(pathlib.Path(__file__).with_name("forks.py")))


main()
