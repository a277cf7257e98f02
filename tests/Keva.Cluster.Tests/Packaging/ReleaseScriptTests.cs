using System.IO.Compression;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>What <c>scripts/release</c> writes and refuses. Small scripts replace the compilers, so nothing is built.</summary>
public sealed class ReleaseScriptTests : IDisposable
{
    private const string Notices = "THIRD-PARTY-NOTICES.txt";

    /// <summary>Commits release 1.2.0 with a fake <c>scripts/publish</c>, and puts fakes of other tools on the path.</summary>
    private const string Release = """
        fake() { { echo '#!/usr/bin/env bash'; cat; } > "$1"; chmod +x "$1"; }
        mkdir ../fakes
        fake scripts/lib/write-sbom <<< 'echo {}'
        fake scripts/publish <<'END'
          echo "locked=$RestoreLockedMode,$UseReleaseLocks in ${PWD##*/}" >> "$CALLS"
          mkdir "${!#}" && cd "${!#}" && touch THIRD-PARTY-NOTICES.txt
          case $* in
            --native*) printf '#!/bin/sh\n' > keva; chmod +x keva; touch keva.dbg $SHARED_LIBRARY ;;
            *win-x64*) touch keva.exe; exit "${WINDOWS_EXIT_CODE:-0}" ;;
            *) touch keva; chmod +x keva ;;
          esac
        END
        fake ../fakes/dotnet <<'END'
          case $* in
            --version) echo "${SDK:-$(jq -r .sdk.version global.json)}" ;;
            pack*)
              echo "locked=$RestoreLockedMode,$UseReleaseLocks in ${PWD##*/}" >> "$CALLS"
              while [ "$1" != -o ]; do shift; done; touch "$2/keva.nupkg" ;;
            restore*.csproj*-p:Native=true*) [ -z "$NEW_LOCK" ] || touch "${2%/*}/$NEW_LOCK"; exit "${RESTORE_EXIT_CODE:-0}" ;;
            restore*.csproj*) ;;
            restore*)
              [ -z "$OFFLINE" ] && mkdir "$2/obj" || exit 1
              echo "\"System.IO.Hashing/${LATEST_RUNTIME:-11.0.9}\": {" > "$2/obj/project.assets.json" ;;
            *BundledNETCoreAppPackageVersion) echo 11.0.9 ;;
            *) PATH=${PATH#*:} exec dotnet "$@" ;;
          esac
        END
        fake ../fakes/objdump <<< 'printf "    0x0d696914 0x00 02 GLIBC_%s\n" 2.4 "${NEEDED_GLIBC:-2.34}" 2.17'
        fake ../fakes/uname <<< 'echo Linux x86_64'
        export PATH=$PWD/../fakes:$PATH CALLS=$PWD/../calls
        last_release 1.2.0
        commit 'Release 1.2.0'
        git tag --annotate --message 1.2.0 v1.2.0

        """;

    private readonly SampleRepository repository = new();

    public void Dispose() => repository.Dispose();

    [FactIfCommit("HEAD")]
    public async Task A_release_has_an_archive_for_each_system_and_a_checksum_for_each_file()
    {
        await repository.LinesOfAsync(Release + "scripts/release --tag v1.2.0 --latest-runtime ../files");

        Assert.Equal(
            [
                "keva-1.2.0-linux-arm64.tar.gz: OK",
                "keva-1.2.0-linux-musl-x64.tar.gz: OK",
                "keva-1.2.0-linux-x64-symbols.tar.gz: OK",
                "keva-1.2.0-linux-x64.tar.gz: OK",
                "keva-1.2.0-osx-arm64.tar.gz: OK",
                "keva-1.2.0-win-x64.zip: OK",
                "keva-1.2.0.cdx.json: OK",
                "keva-1.2.0.tgz: OK",
                "keva.nupkg: OK",
            ],
            (await repository.LinesOfAsync("cd ../files; LC_ALL=C sha256sum -c SHA256SUMS")).Order(StringComparer.Ordinal));
        Assert.Equal(
            ["644 LICENSE", $"644 {Notices}", "755 keva", "644 keva-backup-follow.service", "644 keva.service"],
            await FilesOfAsync("keva-1.2.0-linux-x64"));
        Assert.Equal(["644 LICENSE", "644 keva.dbg"], await FilesOfAsync("keva-1.2.0-linux-x64-symbols"));
        Assert.Equal(["644 LICENSE", $"644 {Notices}", "755 keva"], await FilesOfAsync("keva-1.2.0-osx-arm64"));
        await using var windows = await ZipFile.OpenReadAsync(repository.PathBeside("files/keva-1.2.0-win-x64.zip"));
        Assert.Equal(
            ["keva-1.2.0-win-x64/", "keva-1.2.0-win-x64/LICENSE", $"keva-1.2.0-win-x64/{Notices}", "keva-1.2.0-win-x64/keva.exe"],
            windows.Entries.Select(entry => entry.FullName));
    }

    [FactIfCommit("HEAD")]
    public async Task A_development_build_needs_neither_a_tag_nor_a_clean_working_tree()
    {
        var files = await repository.LinesOfAsync(Release + "commit Later; touch New.cs; scripts/release >&2; ls artifacts/release");

        Assert.Contains(files, file => file.StartsWith("keva-1.2.1-dev.", StringComparison.Ordinal));
    }

    [FactIfCommit("HEAD")]
    public async Task A_released_chart_names_its_image()
    {
        var lines = await repository.LinesOfAsync(
            Release + "scripts/release --image registry.example:5000/keva ../files; helm template keva ../files/keva-1.2.0.tgz");

        Assert.Equal(
            ["image: \"registry.example:5000/keva:1.2.0\""],
            lines.Select(line => line.Trim()).Where(line => line.StartsWith("image:", StringComparison.Ordinal)).Distinct());
    }

    [FactIfCommit("HEAD")]
    public async Task Every_build_of_a_release_has_the_named_SDK_and_the_locked_mode()
    {
        var builds = await repository.LinesOfAsync(Release + "scripts/release ../files >&2; cat ../calls");

        Assert.Equal(Enumerable.Repeat("locked=true,true in release-tools", 6), builds);
    }

    [FactIfCommit("HEAD")]
    public Task A_release_with_another_SDK_is_refused() => AssertRefusedAsync("SDK=10.0.100 scripts/release ../files", naming: "SDK 11.0.");

    [FactIfCommit("HEAD")]
    public async Task A_development_build_takes_another_SDK_without_the_locked_mode()
    {
        var builds = await repository.LinesOfAsync(Release + "commit Later; SDK=10.0.100 scripts/release ../files >&2; cat ../calls");

        Assert.Equal(Enumerable.Repeat("locked=, in repository", 6), builds);
    }

    [FactIfCommit("HEAD")]
    public Task A_release_with_a_stale_lock_file_is_refused() =>
        AssertRefusedAsync("RESTORE_EXIT_CODE=1 scripts/release ../files", naming: "--update-locks");

    [FactIfCommit("HEAD")]
    public Task A_release_that_lacks_a_lock_file_is_refused() =>
        AssertRefusedAsync("NEW_LOCK=native.lock.json scripts/release ../files", naming: "--update-locks");

    [FactIfCommit("HEAD")]
    public Task The_release_script_refuses_a_tag_that_differs_from_the_version() =>
        AssertRefusedAsync("git tag v1.3.0; scripts/release --tag v1.3.0 ../files", naming: "v1.2.0");

    [FactIfCommit("HEAD")]
    public Task The_release_script_refuses_a_tag_on_a_development_commit() =>
        AssertRefusedAsync("commit Later; git tag v1.2.1; scripts/release --tag v1.2.1 ../files", naming: "1.2.1-dev.");

    [FactIfCommit("HEAD")]
    public Task A_tag_of_another_commit_is_refused() =>
        AssertRefusedAsync("commit 'Release 1.2.0'; scripts/release --tag v1.2.0 ../files", naming: "another commit");

    [FactIfCommit("HEAD")]
    public Task A_release_with_a_file_that_is_not_committed_is_refused() =>
        AssertRefusedAsync("touch src/Keva.Cli/New.cs; scripts/release ../files", naming: "src/Keva.Cli/New.cs");

    [FactIfCommit("HEAD")]
    public Task A_native_program_that_needs_a_later_glibc_than_promised_is_refused() =>
        AssertRefusedAsync("NEEDED_GLIBC=2.38 scripts/release ../files", naming: "glibc 2.38");

    [FactIfCommit("HEAD")]
    public Task A_native_program_without_SQLite_is_refused() =>
        AssertRefusedAsync("SHARED_LIBRARY=libe_sqlite3.so scripts/release ../files", naming: "SQLite");

    [FactIfCommit("HEAD")]
    public async Task An_old_patch_of_the_runtime_causes_a_warning()
    {
        var result = await repository.RunAsync(Release + "LATEST_RUNTIME=11.0.10 scripts/release ../files");

        Assert.Equal(0, result.ExitCode);
        Assert.Matches("warning: .*11.0.9.*11.0.10", result.Errors);
    }

    [FactIfCommit("HEAD")]
    public Task An_old_patch_of_the_runtime_is_refused_if_the_latest_is_required() =>
        AssertRefusedAsync("LATEST_RUNTIME=11.0.10 scripts/release --latest-runtime ../files", naming: "11.0.10");

    [FactIfCommit("HEAD")]
    public Task A_runtime_that_cannot_be_checked_is_refused_if_the_latest_is_required() =>
        AssertRefusedAsync("OFFLINE=yes scripts/release --latest-runtime ../files", naming: "NuGet");

    [FactIfCommit("HEAD")]
    public Task The_release_script_refuses_a_non_empty_output_directory() =>
        AssertRefusedAsync("scripts/release ../fakes", naming: "not empty");

    [FactIfCommit("HEAD")]
    public async Task A_failed_build_leaves_no_files()
    {
        var result = await repository.RunAsync(Release + "WINDOWS_EXIT_CODE=7 scripts/release ../files");

        Assert.Equal(7, result.ExitCode);
        Assert.False(Path.Exists(repository.PathBeside("files")));
    }

    private async Task AssertRefusedAsync(string script, string naming)
    {
        var result = await repository.RunAsync(Release + script);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(naming, result.Errors, StringComparison.Ordinal);
        Assert.False(Path.Exists(repository.PathBeside("files")));
    }

    /// <summary>The mode and the name of each file in an archive.</summary>
    private Task<string[]> FilesOfAsync(string archive) => repository.LinesOfAsync(
        $"cd ..; tar -xpzf files/{archive}.tar.gz; cd {archive}; LC_ALL=C; stat --format '%a %n' *");
}
