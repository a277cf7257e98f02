namespace Keva.Node.Base.Text;

/// <summary>A key's name can be a secret, such as the id of a session. So those who may not read a key see only its first folder.</summary>
internal static class FirstFolder
{
    /// <summary>A longer name is no folder that a person has chosen.</summary>
    public const int MaxLength = 256;

    /// <summary>Returns an empty text if the key is in no folder.</summary>
    public static string Of(string key) => key.IndexOf('/', StringComparison.Ordinal) is < MaxLength and var end ? key[..(end + 1)] : "";
}
