namespace Keva.Node.Base.Text;

internal static class ShellWord
{
    /// <summary>Quotes a word if necessary, so that a POSIX shell reads it as one word.</summary>
    public static string Quote(string word) =>
        word.Length > 0 && word.All(c => char.IsLetterOrDigit(c) || "-_./:=@,+%".Contains(c, StringComparison.Ordinal))
            ? word
            : $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
