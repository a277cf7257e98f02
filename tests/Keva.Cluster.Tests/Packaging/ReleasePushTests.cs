using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>What <c>scripts/release-push</c> pushes and refuses. Folders replace the registry and the feed.</summary>
public sealed class ReleasePushTests : IDisposable
{
    /// <summary>Writes the files of release 1.2.0. The fake programs note each push in the file <c>pushed</c>.</summary>
    private const string Release = """
        set -e
        mkdir fakes files image feed registry
        touch pushed
        fake() { { echo '#!/usr/bin/env bash'; cat; } > "fakes/$1"; chmod +x "fakes/$1"; }
        fake skopeo <<'END'
          case $* in
            'inspect --config'*) echo "{\"config\":{\"Labels\":{\"org.opencontainers.image.version\":\"${IMAGE_VERSION:-1.2.0}\"}}}" ;;
            inspect*charts*) cat registry/chart || { echo 'name unknown' >&2; exit 1; } ;;
            inspect*) cat registry/image || { echo "${REGISTRY_ERROR:-manifest unknown}" >&2; exit 1; } ;;
            copy*) cp image/manifest.json registry/image; echo image >> pushed ;;
          esac
        END
        fake helm <<'END'
          [ "$1" = push ] || { cat "$3"; exit; }
          [ -z "$CHART_FAILS" ] || exit 1
          echo "{\"layers\":[{\"digest\":\"sha256:$(sha256sum < "$2" | cut -c1-64)\"}]}" > registry/chart; echo chart >> pushed
        END
        fake dotnet <<< 'cp "$3" "$5"; basename "$3" >> pushed'
        fake curl <<< "exit 7"
        PATH=$PWD/fakes:$PATH

        pack() { echo "$2" > library.dll; python3 -m zipfile --create "$1" library.dll "${@:3}"; }
        push() { "$SCRIPT" --image registry.example/keva --charts registry.example/charts --nuget feed "$@" files image >&2; }
        pack files/Keva.Api.1.2.0.nupkg api
        pack files/Keva.Client.1.2.0.nupkg client
        printf 'image:\n  repository: "registry.example/keva"\n' > files/keva-1.2.0.tgz
        echo '{"manifests":[]}' > image/manifest.json
        (cd files; sha256sum * > ../SHA256SUMS; mv ../SHA256SUMS .)

        """;

    private static readonly string[] Everything = ["image", "chart", "Keva.Api.1.2.0.nupkg", "Keva.Client.1.2.0.nupkg"];

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public Task The_packages_are_pushed_last() => AssertPushesAsync("push", Everything);

    [FactOnLinux]
    public Task A_second_run_pushes_nothing_again() => AssertPushesAsync("push; push", Everything);

    [FactOnLinux]
    public Task A_failure_stops_the_run_and_the_next_run_pushes_the_rest() =>
        AssertPushesAsync("CHART_FAILS=yes push || echo failure >> pushed; push", ["image", "failure", .. Everything[1..]]);

    [FactOnLinux]
    public Task A_package_that_the_feed_has_signed_counts_as_the_same() => AssertPushesAsync(
        "echo signature > .signature.p7s; pack feed/keva.client.1.2.0.nupkg client .signature.p7s; push", Everything[..3]);

    [FactOnLinux]
    public Task Another_package_of_the_same_version_stops_every_push() =>
        AssertRefusedAsync("pack feed/keva.client.1.2.0.nupkg other; push", naming: "Keva.Client.1.2.0.nupkg");

    [FactOnLinux]
    public Task Another_chart_of_the_same_version_stops_every_push() =>
        AssertRefusedAsync("""echo '{"layers":[{"digest":"sha256:0"}]}' > registry/chart; push""", naming: "charts/keva:1.2.0");

    [FactOnLinux]
    public Task Another_image_of_the_same_version_stops_every_push() =>
        AssertRefusedAsync("echo {} > registry/image; push", naming: "registry.example/keva:1.2.0");

    [FactOnLinux]
    public Task An_error_of_the_registry_does_not_count_as_a_missing_image() =>
        AssertRefusedAsync("REGISTRY_ERROR='too many requests' push", naming: "too many requests");

    [FactOnLinux]
    public Task A_changed_file_is_refused() => AssertRefusedAsync("pack files/Keva.Api.1.2.0.nupkg other; push", naming: "SHA256SUMS");

    [FactOnLinux]
    public Task A_package_without_a_checksum_is_refused() =>
        AssertRefusedAsync("pack files/Other.1.2.0.nupkg other; push", naming: "SHA256SUMS");

    [FactOnLinux]
    public Task An_image_of_another_release_is_refused() => AssertRefusedAsync("IMAGE_VERSION=1.1.0 push", naming: "1.1.0");

    [FactOnLinux]
    public Task A_chart_that_names_another_image_is_refused() =>
        AssertRefusedAsync("push --image other.example/keva", naming: "registry.example/keva");

    [FactOnLinux]
    public Task A_feed_with_a_URL_needs_a_key_before_anything_is_pushed() =>
        AssertRefusedAsync("NUGET_API_KEY= push --nuget https://feed.example/index.json", naming: "NUGET_API_KEY");

    [FactOnLinux]
    public Task No_destination_has_a_default() =>
        AssertRefusedAsync("$SCRIPT --image registry.example/keva --charts registry.example/charts files image", naming: "usage");

    [FactOnLinux]
    public Task An_image_without_a_registry_is_refused() => AssertRefusedAsync("push --image owner/keva", naming: "usage");

    private async Task AssertPushesAsync(string script, string[] expected)
    {
        var result = await RunAsync(script);

        Assert.True(result.ExitCode == 0, result.Errors);
        Assert.Equal(expected, await File.ReadAllLinesAsync(directory.Sub("pushed")));
    }

    private async Task AssertRefusedAsync(string script, string naming)
    {
        var result = await RunAsync(script);

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(naming, result.Errors, StringComparison.Ordinal);
        Assert.Empty(await File.ReadAllLinesAsync(directory.Sub("pushed")));
    }

    private Task<ProgramResult> RunAsync(string script) => BashCommand.RunAsync(
        Release + script, directory.Path, new Dictionary<string, string> { ["SCRIPT"] = Repository.PathOf("scripts", "release-push") });
}
