namespace Keva.Tests.Node.Configuration.Toml;

/// <summary>A row of the specification tables.</summary>
/// <param name="Section">The section of the TOML 1.0 specification that decides it.</param>
/// <param name="Claim">What the row shows.</param>
/// <param name="Document">The document.</param>
/// <param name="Expected">The parsed result; for an invalid document, the line followed by the error message.</param>
internal sealed record TomlCase(string Section, string Claim, string Document, string Expected)
{
    public string Title => $"{Section}: {Claim}";
}
