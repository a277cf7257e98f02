namespace Keva.Node.Base;

/// <summary>The rule for names of nodes and clusters. These names appear in addresses, metrics, file names and gossip tags.</summary>
internal static class NodeName
{
    public const int MaxLength = 64;

    /// <summary>The rule as text. Error messages put it after the words "must be".</summary>
    public const string Rule = "1 to 64 characters out of A-Z a-z 0-9 . _ -, the first a letter or a digit";

    /// <summary>What is wrong with the name; null if it is valid.</summary>
    public static string? Validate(string name)
    {
        var isGood = name.Length is > 0 and <= MaxLength
            && char.IsAsciiLetterOrDigit(name[0])
            && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
        return isGood ? null : $"'{name}' is not a name: it must be {Rule}";
    }
}
