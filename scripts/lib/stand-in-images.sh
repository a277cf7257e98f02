# shellcheck shell=bash
# Stand-ins for the base images of deploy/Containerfile, for a machine that reaches no container registry. They consist of Debian 12 and
# this machine's .NET. The caller sets $work, and defines podman.

debian_mirror() { apt-get --print-uris update 2>/dev/null | sed -n "s|^'\(.*/debian\)/dists/.*|\1|p" | sed -n 1p || true; }

# Prints the directory with a minimal Debian. All of the user's checkouts share it.
debian_root() {
  local directory=${XDG_CACHE_HOME:-$HOME/.cache}/keva/containers/debian-12 mirror
  if [ ! -d "$directory" ]; then
    mirror=$(debian_mirror)
    mkdir -p "${directory%/*}"
    debootstrap --variant=minbase --include=ca-certificates,git,libicu72 bookworm "$directory.$$" ${mirror:+"$mirror"} >"${work:?}/log" 2>&1 ||
      { tail "$work/log" >&2 && rm -rf --one-file-system "$directory.$$" && return 1; }
    rm "$directory.$$"/var/cache/apt/archives/*.deb "$directory.$$/etc/ssl/certs/ca-certificates.crt"
    mv --no-target-directory "$directory.$$" "$directory"
  fi
  echo "$directory"
}

# Arguments: the image's name, and options for 'podman import'. Reads the image's files as a tar archive.
import_image() {
  podman import --quiet --change 'ENV PATH=/usr/bin:/usr/sbin:/usr/share/dotnet' --change 'ENV DOTNET_RUNNING_IN_CONTAINER=true' \
    "${@:2}" - "$1" >/dev/null
}

# Arguments: parts of this machine's .NET. Reads names of Debian's files. Writes both as a tar archive, with this machine's certificate
# authorities, which the build needs to download packages.
archive_files() {
  local debian dotnet
  debian=$(debian_root)
  dotnet=$(dirname "$(realpath "$(command -v dotnet)")")
  tar --create --directory "$debian" --files-from - --directory / ./etc/ssl/certs/ca-certificates.crt \
    ${1:+--directory "$dotnet" --transform 's,^\(dotnet\|host\|packs\|sdk\|shared\),usr/share/dotnet/&,S'} "$@"
}

# Argument: the image's name.
make_sdk_image() {
  echo . | archive_files dotnet host packs sdk sdk-manifests shared | import_image "$1"
}

# Arguments: the image's name, and the parts of .NET that it contains. Like a chiseled image, it has a few libraries and no shell.
make_base_image() {
  local debian
  debian=$(debian_root)
  {
    printf '%s\n' lib lib64 usr/lib64
    dpkg-query --admindir "$debian/var/lib/dpkg" --listfiles libc6 libgcc-s1 libssl3 libstdc++6 |
      sed -n 's,^\(/usr\)\?\(/lib/.*-linux-gnu/[^/]*\.so[.0-9]*\)$,usr\2,p'
  } | archive_files "${@:2}" |
    import_image "$1" --change 'ENV ASPNETCORE_HTTP_PORTS=8080' --change 'ENV DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=true'
}

# Argument: an architecture, such as arm64. Prints a directory with only the libraries of a chiseled image for that architecture.
library_root() {
  local directory=${XDG_CACHE_HOME:-$HOME/.cache}/keva/containers/libraries-$1 mirror package
  if [ ! -d "$directory" ]; then
    mirror=$(debian_mirror)
    debootstrap --download-only --arch "$1" --variant=minbase --include=libssl3 bookworm "$work/debian-$1" ${mirror:+"$mirror"} \
      >"$work/log" 2>&1 || { tail "$work/log" >&2 && return 1; }
    mkdir -p "$directory.$$"
    for package in libc6 libgcc-s1 libssl3 libstdc++6; do
      dpkg-deb --extract "$work/debian-$1/var/cache/apt/archives/$package"_*.deb "$directory.$$"
    done
    mv --no-target-directory "$directory.$$" "$directory"
  fi
  echo "$directory"
}
