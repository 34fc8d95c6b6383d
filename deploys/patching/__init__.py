"""Debian's updates, and switching off (docs/operate/patching.md).

Updates reach one machine at a time, workers first, and never replace a program that the deploy has
installed.
"""
