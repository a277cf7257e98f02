namespace Keva.Cli.Outputs;

// What keva config, keva cert and keva token print with --format json.

/// <summary>A setting of <c>keva config show</c>.</summary>
internal sealed record SettingOutput(string Path, string Value, string Origin, string Description);

/// <summary><c>keva config check</c>.</summary>
internal sealed record ConfigCheckOutput(bool Valid, IEnumerable<string> Problems, IEnumerable<string> Warnings, IEnumerable<string> Files);

/// <summary><c>keva cert</c>.</summary>
internal sealed record CertificatesOutput(string Authority, string Settings, IEnumerable<CertificateOutput> Certificates);

internal sealed record CertificateOutput(string Node, string File, IEnumerable<string> Names, DateTime Ends);

/// <summary><c>keva token create</c>, if the token goes into a file.</summary>
internal sealed record TokenFileOutput(string Name, string File);

/// <summary><c>keva token anonymous</c>.</summary>
internal sealed record AnonymousRightsOutput(IEnumerable<string> Anonymous);
