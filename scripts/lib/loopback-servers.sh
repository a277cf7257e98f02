# shellcheck shell=bash disable=SC2154
# A container registry and a NuGet feed for scripts/try-publishing, both with TLS and a login. The caller sets $root and $work, defines
# fail, and runs in its own namespaces for the network and for processes.

registry=127.0.0.1:5000
feed=https://127.0.0.1:5001/index.json

# Arguments: a server's name, and a command that succeeds when that server is ready.
wait_until() {
  local deadline=$((SECONDS + 180))
  until "${@:2}" >/dev/null 2>&1; do
    [ $SECONDS -lt $deadline ] || fail "$1 is not ready after three minutes:"$'\n'"$(tail "$work"/*.log)"
    sleep 0.5
  done
}

# Go, .NET and curl then trust only this certificate.
make_certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=trial -addext subjectAltName=IP:127.0.0.1 \
    -keyout "$work/tls.key" -out "$work/tls.crt" 2>/dev/null
  export SSL_CERT_FILE=$work/tls.crt CURL_CA_BUNDLE=$work/tls.crt
}

start_registry() {
  password=$(openssl rand -hex 16)
  # shellcheck disable=SC2016
  PASSWORD=$password perl -e 'print "owner:", crypt($ENV{PASSWORD}, q($2b$04$) . "." x 22), "\n"' >"$work/htpasswd"
  cat >"$work/registry.yml" <<END
version: 0.1
storage: { filesystem: { rootdirectory: "$work/registry" } }
http: { addr: "$registry", tls: { certificate: "$work/tls.crt", key: "$work/tls.key" } }
auth: { htpasswd: { realm: trial, path: "$work/htpasswd" } }
END
  docker-registry serve "$work/registry.yml" >"$work/registry.log" 2>&1 &
  wait_until "the registry" curl --silent "https://$registry/v2/"

  export REGISTRY_AUTH_FILE=$work/login.json HELM_REGISTRY_CONFIG=$work/helm-login.json
  skopeo login --username owner --password-stdin "$registry" <<<"$password" >/dev/null
  helm registry login --username owner --password-stdin "$registry" <<<"$password" >/dev/null
}

start_feed() {
  NUGET_API_KEY=$(openssl rand -hex 16)
  export NUGET_API_KEY
  mkdir "$work/feed"
  python3 "$root/scripts/lib/stand-in-feed.py" 5001 "$work/feed" "$work/tls.crt" "$work/tls.key" >"$work/feed.log" 2>&1 &
  wait_until "the feed" curl --fail --silent "$feed"
}

# Its images and containers are separate from yours. runc and cgroupfs also work without systemd, and low limits on every machine.
configure_podman() {
  export CONTAINERS_CONF=$work/containers.conf CONTAINERS_STORAGE_CONF=$work/storage.conf DISABLE_HC_SYSTEMD=true
  printf '[storage]\ndriver = "vfs"\ngraphroot = "%s"\nrunroot = "%s"\n' "$work/storage" "$work/run" >"$CONTAINERS_STORAGE_CONF"
  cat >"$CONTAINERS_CONF" <<END
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
tmp_dir = "$work/podman"
END
}

start_servers() {
  ip link set lo up
  export no_proxy=127.0.0.1 NO_PROXY=127.0.0.1
  make_certificate
  configure_podman
  start_registry
  start_feed
}
