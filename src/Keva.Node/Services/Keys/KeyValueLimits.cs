using Keva.Node.Gateway;

namespace Keva.Node.Services.Keys;

/// <summary>The limits on keys and values, for <c>POST /</c> and for <c>/v1/storage</c>.</summary>
internal static class KeyValueLimits
{
    public static readonly KevaFailure Reserved = new(
        KevaError.BadRequest, "The key begins with the byte 0xFF, which is not UTF-8, and marks Keva's own records.");

    public static KevaFailure? CheckLength(int keyBytes, int maxKeyBytes)
    {
        if (keyBytes == 0)
        {
            return new KevaFailure(KevaError.BadRequest, "The key is empty.");
        }

        return keyBytes > maxKeyBytes
            ? new KevaFailure(KevaError.KeyTooLarge, $"The key has {keyBytes} bytes, and at most {maxKeyBytes} are allowed.", maxKeyBytes)
            : null;
    }

    public static KevaFailure ValueTooLarge(int maxValueBytes) =>
        new(KevaError.ValueTooLarge, $"The value is longer than the {maxValueBytes} bytes that are allowed.", maxValueBytes);
}
