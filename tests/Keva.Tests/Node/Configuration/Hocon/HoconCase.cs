namespace Keva.Tests.Node.Configuration.Hocon;

/// <summary>A row of the specification tables.</summary>
/// <param name="Section">The section of the HOCON specification that decides it.</param>
/// <param name="Claim">What the row shows.</param>
/// <param name="Document">The document.</param>
/// <param name="Expected">The result as JSON; for an invalid document, <c>line:column:</c> and the start of the error.</param>
internal sealed record HoconCase(string Section, string Claim, string Document, string Expected)
{
    public string Title => $"{Section}: {Claim}";
}
