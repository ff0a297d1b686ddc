#!/bin/sh
# Usage: extract-svg.sh PAGE
#
# Prints the picture of an HTML page as an SVG file, with the page's styles.
set -e
sed -n 's|<svg |<svg xmlns="http://www.w3.org/2000/svg" |p' "$1"
sed -n '/<style>/,/<\/style>/p' "$1"
sed '1,/<svg /d; /<\/svg>/q' "$1"
