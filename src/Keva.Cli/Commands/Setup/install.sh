#!/bin/sh
# Installs the node of this folder as the systemd service keva, and starts it. You can repeat the script after a failure.
set -eu
umask 022

fail() {
  echo "install.sh: $*" >&2
  exit 1
}

[ "$(id -u)" = 0 ] || fail "run this script as root."
[ $# = 1 ] || [ -x /opt/keva/keva ] || fail "name the release's archive: sh $0 keva-VERSION-linux-x64.tar.gz"
folder=$(dirname "$0")
unit=/etc/systemd/system/keva.service

refuse_to_overwrite() {
  [ ! -e "$2" ] || cmp -s "$1" "$2" || fail "$2 exists, and differs from $1. Nothing was changed."
}

refuse_to_overwrite "$folder/keva.service" "$unit"
for file in "$folder/keva.toml" "$folder"/*.pem "$folder"/*.key; do
  refuse_to_overwrite "$file" "/etc/keva/${file##*/}"
done

if [ $# = 1 ]; then
  mkdir -p /opt/keva
  tar -xzf "$1" -C /opt/keva --strip-components 1 --no-same-owner
fi

id keva >/dev/null 2>&1 || useradd --system --user-group --shell /usr/sbin/nologin keva

# The node may read its settings and its key, but cannot change them.
install -d -m 750 -g keva /etc/keva
install -m 640 -g keva "$folder/keva.toml" "$folder"/*.pem "$folder"/*.key /etc/keva
install -d -m 700 -o keva -g keva /var/backups/keva
install -m 644 "$folder/keva.service" "$unit"
sync -f /etc/keva /opt/keva /var/backups/keva

systemctl daemon-reload
systemctl enable --now keva
echo "The node is starting. To see its log: journalctl -u keva -f"
