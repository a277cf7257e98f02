using System.Security.Cryptography;

namespace Keva.Serf.Wire;

/// <summary>
/// AES-GCM in the layout of memberlist: version, nonce, cipher text, tag. Version 0 pads the plain text to whole blocks
/// as PKCS #7 does; version 1 has no padding.
/// </summary>
internal static class EncryptedBlock
{
    public const int Overhead = 1 + NonceLength + TagLength;

    private const byte Padded = 0;
    private const byte Unpadded = 1;
    private const int NonceLength = 12;
    private const int TagLength = 16;
    private const int BlockLength = 16;

    public static byte[] Seal(byte[] key, ReadOnlySpan<byte> plain, ReadOnlySpan<byte> associatedData, NonceSource nonces)
    {
        var block = new byte[Overhead + plain.Length];
        block[0] = Unpadded;
        var nonce = block.AsSpan(1, NonceLength);
        nonces(nonce);
        using var aes = new AesGcm(key, TagLength);
        aes.Encrypt(nonce, plain, block.AsSpan(1 + NonceLength, plain.Length), block.AsSpan(^TagLength..), associatedData);
        return block;
    }

    /// <summary>Decrypts the block by trying the keys of the keyring in order until one works.</summary>
    public static byte[] Open(Keyring keyring, ReadOnlySpan<byte> block, ReadOnlySpan<byte> associatedData)
    {
        if (block.Length < Overhead || block[0] > Unpadded)
        {
            throw new MalformedMessageException("this is not an encrypted message of a known version");
        }

        var nonce = block.Slice(1, NonceLength);
        var cipher = block[(1 + NonceLength)..^TagLength];
        var tag = block[^TagLength..];
        var plain = new byte[cipher.Length];
        foreach (var key in keyring.Keys)
        {
            if (TryDecrypt(key, nonce, cipher, tag, plain, associatedData))
            {
                return block[0] == Padded ? WithoutPadding(plain) : plain;
            }
        }

        throw new MalformedMessageException("none of this node's keys decrypts the message");
    }

    private static bool TryDecrypt(
        byte[] key,
        ReadOnlySpan<byte> nonce,
        ReadOnlySpan<byte> cipher,
        ReadOnlySpan<byte> tag,
        byte[] plain,
        ReadOnlySpan<byte> associatedData)
    {
        using var aes = new AesGcm(key, TagLength);
        try
        {
            aes.Decrypt(nonce, cipher, tag, plain, associatedData);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    private static byte[] WithoutPadding(byte[] padded)
    {
        var padding = padded.Length == 0 ? 0 : padded[^1];
        return padding is > 0 and <= BlockLength && padding <= padded.Length
            ? padded[..^padding]
            : throw new MalformedMessageException("the padding does not follow PKCS #7");
    }
}
