#!/bin/sh
# Installs the node of this folder as the systemd service keva, and starts it. You can repeat the script after a failure.
# It moves the node's secrets from this folder to /etc/keva. To upgrade a running node, use 'keva restart'.
set -eu
umask 022

fail() {
  echo "install.sh: $*" >&2
  exit 1
}

refuse() {
  fail "$* Nothing was changed."
}

[ "$(id -u)" = 0 ] || fail "run this script as root."
[ $# = 1 ] || /opt/keva/keva --version >/dev/null 2>&1 || fail "name the release's archive: sh $0 keva-VERSION-linux-x64.tar.gz"
folder=$(dirname "$0")
unit=/etc/systemd/system/keva.service
backups=/var/backups/keva
release=/opt/keva

# If the script created the directory while its mount is missing, backups would go to the root disk unnoticed.
for place in /var/backups $backups; do
  if findmnt --fstab --nocanonicalize --mountpoint "$place" || systemctl cat "$(echo "${place#/}" | tr / -).mount"; then
    findmnt --nocanonicalize --mountpoint "$place" || missing=$place
  fi
done >/dev/null 2>&1
[ -z "${missing:-}" ] || refuse "$missing is configured as a mount, but is not mounted. Mount it first."

# The new files wait on the same file system, so that a rename can put them in place.
if [ $# = 1 ]; then
  mkdir -p /opt/keva
  release=$(mktemp -d /opt/keva/.install-XXXXXX)
  trap 'rm -rf "$release"; rmdir --ignore-fail-on-non-empty /opt/keva' EXIT
  tar -xzf "$1" -C "$release" --strip-components 1 --no-same-owner || refuse "$1 cannot be unpacked."
  "$release/keva" --version >/dev/null || refuse "$1 has no program that runs on this machine."
  if systemctl is-active --quiet keva && ! cmp -s "$release/keva" /opt/keva/keva; then
    refuse "the node runs another program. To upgrade it, unpack $1, and run its 'keva restart $1'."
  fi
fi

# An earlier run may have moved this file.
[ -e "$folder/keva.toml" ] || [ -e /etc/keva/keva.toml ] || refuse "$folder/keva.toml is missing. Copy the node's folder again."

refuse_to_overwrite() {
  [ ! -e "$1" ] || [ ! -e "$2" ] || cmp -s "$1" "$2" || refuse "$2 exists, and differs from $1."
}

refuse_to_overwrite "$folder/keva.service" "$unit"
for file in "$folder/keva.toml" "$folder"/*.pem "$folder"/*.key; do
  refuse_to_overwrite "$file" "/etc/keva/${file##*/}"
done

if [ $# = 1 ]; then
  sync -f "$release"
  mv -f "$release"/* /opt/keva
fi

id keva >/dev/null 2>&1 || useradd --system --user-group --shell /usr/sbin/nologin keva

# The node may read its settings and its key, but cannot change them.
install -d -m 750 -g keva /etc/keva
for file in "$folder/keva.toml" "$folder"/*.pem "$folder"/*.key; do
  [ ! -e "$file" ] || install -m 640 -g keva "$file" /etc/keva
done
install -d -m 700 -o keva -g keva $backups || echo "install.sh: the user keva must be able to write to $backups." >&2
install -m 644 "$folder/keva.service" "$unit"
sync -f /etc/keva /opt/keva /var/backups

# Beside the operator's folder, this folder is the original, and no copy.
[ -e "$folder/../operator/ca.pem" ] || rm -f "$folder/keva.toml" "$folder"/*.key || echo "install.sh: delete $folder yourself." >&2

systemctl daemon-reload
systemctl enable --now keva || fail "the node has not started. To see why: journalctl -u keva"
echo "The node is running. To see its log: journalctl -u keva -f"
