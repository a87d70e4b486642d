#!/usr/bin/env bash
# Makes the screenshots in docs/images anew: the web UI from its tests, and the terminal of the demo. Needs root.
set -euo pipefail
cd "$(dirname "$0")/.."
images=docs/images

# Draws the lines of the standard input as a terminal.
terminal() {
    sed -e 's/&/\&amp;/g' -e 's/</\&lt;/g' -e 's|^\( *\)ok |\1<tspan fill="#56d364">ok</tspan> |' | awk -v title="$1" '
        {
            rows = rows sprintf("  <text x=\"14\" y=\"%d\" xml:space=\"preserve\">%s</text>\n", 8 + NR * 18, $0)
            gsub(/<[^>]*>/, "")
            if (length > columns) columns = length
        }
        END {
            width = int(28 + columns * 7.9)
            height = 22 + NR * 18
            printf "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" viewBox=\"0 0 %d %d\"\n",
                width, height, width, height
            print "     role=\"img\" font-family=\"ui-monospace, monospace\" font-size=\"13\" fill=\"#e6edf3\">"
            print "  <title>" title "</title>"
            print "  <rect width=\"100%\" height=\"100%\" rx=\"8\" fill=\"#1d2329\"/>"
            print rows "</svg>"
        }'
}

./test daemon WebIT WebOfficeIT
cp daemon/target/pictures/peer-1440.png "$images/web.png"
cp daemon/target/pictures/health-1440.png "$images/members.png"

demo=$(./meshd demo)
{
    echo '$ sudo ./meshd demo'
    sed -n '/^Four hosts/,/ alpha [0-9.]* /p' <<<"$demo"
    printf '\n...\n\n'
    sed -n '/^Summary/,/^$/{/./p}' <<<"$demo"
} | terminal "The network of the demo, and its summary" >"$images/demo.svg"
