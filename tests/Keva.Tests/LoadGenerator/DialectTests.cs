using System.Text;
using Keva.LoadGenerator.Dialects;
using Keva.LoadGenerator.Grpc;
using Keva.LoadGenerator.Http;

namespace Keva.Tests.LoadGenerator;

/// <summary>The generator's requests, and above all which responses it accepts: an error must never count towards throughput.</summary>
public sealed class DialectTests
{
    private const int Port = 3800;
    private const int Keys = 1000;

    private static readonly KeySpace Space = new(valueBytes: 100);
    private static readonly string Value = Encoding.ASCII.GetString(Space.Value);

    [Fact]
    public void A_write_to_Keva_has_the_key_in_the_URL_and_the_value_in_the_body()
    {
        var write = new KevaDialect(Space).Write(Port);
        write.SetKey(0, 42);

        Assert.Equal(
            $"POST /v1/storage/key/v000100-0000042 HTTP/1.1\r\nHost: 127.0.0.1:3800\r\nContent-Length: 100\r\n\r\n{Value}",
            Encoding.ASCII.GetString(write.Bytes));
    }

    [Fact]
    public void A_request_to_etcd_is_a_grpc_message_with_the_key_and_the_value()
    {
        var dialect = new EtcdDialect(Space);
        var (write, read) = (dialect.Write(Port), dialect.Read(Port));
        write.SetKey(0, 1_234_567);
        read.SetKey(0, 42);

        Assert.Equal("/etcdserverpb.KV/Put", write.GrpcPath);
        Assert.Equal([0, 0, 0, 0, 119, 0x0A, 15, .. "v000100-1234567"u8, 0x12, 100, .. Space.Value], write.Bytes);
        Assert.Equal("/etcdserverpb.KV/Range", read.GrpcPath);
        Assert.Equal([0, 0, 0, 0, 17, 0x0A, 15, .. "v000100-0000042"u8], read.Bytes);
    }

    [Fact]
    public void The_prefix_is_prepended_to_the_key()
    {
        var read = new KevaDialect(new KeySpace(valueBytes: 100, "s1/")).Read(Port);
        read.SetKey(0, 42);

        Assert.StartsWith("GET /v1/storage/key/s1/v000100-0000042 ", Encoding.ASCII.GetString(read.Bytes), StringComparison.Ordinal);
    }

    [Fact]
    public void Two_requests_do_not_share_a_buffer()
    {
        var dialect = new KevaDialect(Space);
        var one = dialect.Read(Port);
        var other = dialect.Read(Port);
        one.SetKey(0, Keys - 1);

        Assert.NotEqual(one.Bytes, other.Bytes);
    }

    [Theory]
    [InlineData(200, "{\"revision\":7}", true)]
    [InlineData(200, "{\"revision\":}", false)]
    [InlineData(200, "{\"error\":\"no\"}", false)]
    [InlineData(200, "", false)]
    [InlineData(503, "{\"revision\":7}", false)]
    [InlineData(504, "{\"error\":\"x\",\"code\":\"outcome_unknown\"}", false)]
    public void A_write_to_keva_is_acknowledged_only_by_a_success_with_a_revision(int status, string body, bool isDone)
    {
        Assert.Equal(isDone, new KevaDialect(Space).IsAcknowledgement(status, Encoding.ASCII.GetBytes(body)));
    }

    [Theory]
    [InlineData(0, "0000000007" + "0A0508FF011802", true)]
    [InlineData(14, "0000000007" + "0A0508FF011802", false)]
    [InlineData(GrpcMessage.NoStatus, "0000000007" + "0A0508FF011802", false)]
    [InlineData(0, "0000000005" + "0A0308FF01", false)] // The header has no revision.
    [InlineData(0, "0000000007" + "0A0608FF011802", false)] // The header is longer than the message.
    [InlineData(0, "0000000008" + "0A0508FF011802", false)] // The message is incomplete.
    [InlineData(0, "", false)]
    public void A_write_to_etcd_is_acknowledged_only_by_a_success_with_a_revision(int status, string body, bool isDone)
    {
        Assert.Equal(isDone, new EtcdDialect(Space).IsAcknowledgement(status, Convert.FromHexString(body)));
    }

    [Fact]
    public void A_read_succeeds_only_with_the_exact_expected_value()
    {
        var keva = new KevaDialect(Space);
        var etcd = new EtcdDialect(Space);
        var other = Space.Value.ToArray();
        other[^1] ^= 1;

        Assert.True(keva.IsValue(200, Space.Value));
        Assert.False(keva.IsValue(200, other));
        Assert.False(keva.IsValue(204, []));
        Assert.False(keva.IsValue(503, Space.Value));
        Assert.True(etcd.IsValue(0, Range(Space.Value)));
        Assert.False(etcd.IsValue(0, Range(other)));
        Assert.False(etcd.IsValue(0, [0, 0, 0, 0, 4, 0x0A, 2, 0x18, 2]));
        Assert.False(etcd.IsValue(14, Range(Space.Value)));
    }

    // A header, an entry with a key, a version and the value, and a count.
    private static byte[] Range(byte[] value) =>
        GrpcMessage.Wrap([0x0A, 2, 0x18, 2, 0x12, 107, 0x0A, 1, (byte)'k', 0x20, 1, 0x2A, 100, .. value, 0x20, 1]);
}
