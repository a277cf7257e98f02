using System.Buffers.Binary;
using System.Text;
using Keva.Node.Backups.Files;
using Keva.Node.Group.Checkpoints;
using Keva.Store;

namespace Keva.Tests.Node.Backups.Files;

public sealed class BackupFormatTests
{
    /// <summary>Written by the first release that had backups. All later releases must be able to read it.</summary>
    private const string Released =
        "iUtldmENChoBAAAAZH4AAAB7ImNsdXN0ZXIiOiJkZW1vIiwiY2x1c3Rlcl9pZCI6IjAwMDAwMDAwMDAwMDAwYWEiLCJub2RlIjoiaG9zdDEiLCJ0aW1lIjoiMjAyNi0wMS0wMlQxMjow"
        + "MDowMFoiLCJyZXZpc2lvbiI6OCwicmVsZWFzZSI6IjAuMS4wIn1yWQAAAAEAAAABAAAAAQAAAAAAAAACAAAAAAAAAAIAAAAAAAAAAAAAAAAAAABhMgUAAAACAAAABAAAAAAAAAAEAAAA"
        + "AAAAAAEAAAAAAAAAADDvfboCAABkcmFmdP8AcjQAAAAMAAAAAAAAAAMAAAAAAAAAAwAAAAAAAAABAAAAAAAAAAAAAAAAAAAA0YHQv9C40YHQvtC6ZSgAAAADAAAAAAAAAOm2M4paDOvs"
        + "nBTgS7UkmkigqOcjDvCRho3PwfzxKDIN";

    [Fact]
    public async Task A_backup_contains_ordinary_keys_and_omits_session_data()
    {
        var state = SampleBackup.State();
        var lines = await SampleBackup.ReadAsync(SampleBackup.Of(state));

        Assert.Equal(["a=32 1/2/2 0", $"draft=FF00 4/4/1 {SampleBackup.EndOfDraft}", "список= 3/3/1 0"], lines);
        Assert.Contains(state.From(default), record => SystemKeys.Contains(record.Key.Span));
    }

    [Fact]
    public async Task A_backup_contains_tokens_but_does_not_count_them_as_keys()
    {
        byte[] token = [0xff, (byte)'k', 1];
        var records = new[]
        {
            KeyValueRecord.Create(new RecordView("a"u8, "1"u8, 1, 1, 1)),
            KeyValueRecord.Create(new RecordView(token, "secret"u8, 2, 2, 1)),
        };
        using var reader = new BackupReader(new MemoryStream(SampleBackup.Of(records.Select(CheckpointRecords.From))), "the backup");
        await reader.BeginAsync(default);
        while (await reader.ReadAsync(default) is not null)
        {
        }

        Assert.Equal((2, 1), (reader.Count, reader.Keys));
    }

    [Fact]
    public async Task The_backup_format_matches_that_of_the_first_release()
    {
        Assert.Equal(3, (await SampleBackup.ReadAsync(Convert.FromBase64String(Released))).Count);
        Assert.Equal(Released, Convert.ToBase64String(SampleBackup.Of(SampleBackup.State())));
    }

    [Fact]
    public async Task A_backup_truncated_at_any_byte_is_refused()
    {
        var backup = SampleBackup.Of(SampleBackup.State());
        for (var length = 0; length < backup.Length; length++)
        {
            var refusal = await Assert.ThrowsAsync<BackupException>(() => SampleBackup.ReadAsync(backup[..length]));
            Assert.Contains(
                length < BackupFormat.Magic.Length ? "backup" : "is not whole: it ends after", refusal.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_backup_with_any_flipped_bit_is_refused()
    {
        var backup = SampleBackup.Of(SampleBackup.State());
        for (var bit = 0; bit < 8 * backup.Length; bit++)
        {
            var damaged = backup.ToArray();
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            await Assert.ThrowsAsync<BackupException>(() => SampleBackup.ReadAsync(damaged));
        }
    }

    [Fact]
    public async Task A_backup_with_trailing_bytes_is_refused()
    {
        byte[] backup = [.. SampleBackup.Of(SampleBackup.State()), 0];
        var refusal = await Assert.ThrowsAsync<BackupException>(() => SampleBackup.ReadAsync(backup));
        Assert.Contains("the file continues after it", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_of_a_newer_format_is_refused_with_upgrade_advice()
    {
        var backup = SampleBackup.Of(SampleBackup.State());
        BinaryPrimitives.WriteUInt32LittleEndian(backup.AsSpan(BackupFormat.Magic.Length), BackupFormat.Latest + 1);
        var refusal = await Assert.ThrowsAsync<BackupException>(() => SampleBackup.ReadAsync(backup));
        Assert.Contains("Use the version of Keva that wrote it, or a newer one", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "is empty")]
    [InlineData("{\"key\":\"a\"}", "'keva import' imports JSON into a running cluster")]
    [InlineData("SQLite format 3\0", "docs/operations/BACKUP.md")]
    [InlineData("\u001f\u008b\u0008\0\0", "gzip -dc")]
    [InlineData("hello", "is no backup of Keva")]
    public async Task A_file_of_another_type_is_refused_with_a_hint(string begin, string hint)
    {
        var refusal = await Assert.ThrowsAsync<BackupException>(() => SampleBackup.ReadAsync(Encoding.Latin1.GetBytes(begin)));
        Assert.Contains(hint, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_reencoded_as_text_is_refused_with_a_hint_at_PowerShell()
    {
        var text = Encoding.Latin1.GetString(SampleBackup.Of(SampleBackup.State()));
        byte[][] saved =
        [
            [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)],
            Encoding.UTF8.GetBytes(text),
            Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(SampleBackup.Of(SampleBackup.State()))),
            Encoding.Latin1.GetBytes(text.Replace("\r\n", "\n", StringComparison.Ordinal)),
        ];
        foreach (var backup in saved)
        {
            var refusal = await Assert.ThrowsAsync<BackupException>(() => SampleBackup.ReadAsync(backup));
            Assert.Contains("PowerShell", refusal.Message, StringComparison.Ordinal);
        }
    }
}
