#!/bin/sh
# Unpacks Debian 13's Wine 10 for make test-windows, on a Debian or Ubuntu whose own Wine is older than 9. Go's runtime
# needs ProcessPrng and its os.RemoveAll needs FileDispositionInformationEx, and Wine 8.0 has neither.
# It takes 750 MB in the user's cache, needs no root and changes nothing else: Wine runs on its own copy of glibc.
set -eu
root=${XDG_CACHE_HOME:-$HOME/.cache}/drey/wine
[ ! -x "$root/wine" ] || exit 0
rm -rf "$root"
mkdir -p "$root/apt/lists/partial"
cd "$root/apt"

echo 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian trixie main' >sources.list
: >status
apt() {
	apt-get -qq -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=/nonexistent -o Dir::Cache="$PWD" \
		-o Dir::State::Lists="$PWD/lists" -o Dir::State::Status="$PWD/status" -o APT::Sandbox::User="$(id -un)" "$@"
}
apt update
apt download wine64 libwine libc6 libunwind8 libz-mingw-w64 libstdc++6 patchelf
for package in *.deb; do dpkg-deb -x "$package" "$root"; done
cd "$root"
rm -r apt

lib=$root/usr/lib/x86_64-linux-gnu
for program in wine64 wineserver64; do
	"$lib/ld-linux-x86-64.so.2" --library-path "$lib" usr/bin/patchelf --set-interpreter "$lib/ld-linux-x86-64.so.2" "usr/lib/wine/$program"
done
ln -sf wineserver64 usr/lib/wine/wineserver
ln -s . usr/share/wine/wine # Debian's wineserver looks for its code pages there, and then only in the system's /usr/share

# As libwine's postinst does: Wine loads a DLL from its own directory only if it has this mark.
cp usr/x86_64-w64-mingw32/lib/zlib1.dll "$lib/wine/x86_64-windows"
printf 'Wine builtin DLL' | dd of="$lib/wine/x86_64-windows/zlib1.dll" ibs=32 obs=64 seek=1 conv=sync,notrunc status=none

wrap() {
	printf '#!/bin/sh\nLD_LIBRARY_PATH="%s" exec "%s" "$@"\n' "$lib" "$root/usr/lib/wine/$2" >"$1"
	chmod +x "$1"
}
wrap wineserver wineserver64
wrap wine wine64
