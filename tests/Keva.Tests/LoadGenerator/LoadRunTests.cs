using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Keva.LoadGenerator.Dialects;
using Keva.LoadGenerator.Http;
using Keva.LoadGenerator.Jobs;
using Keva.LoadGenerator.Loops;

namespace Keva.Tests.LoadGenerator;

/// <summary>Whole jobs against a server that answers as a test says.</summary>
public sealed class LoadRunTests
{
    private static readonly string Value = Encoding.ASCII.GetString(new KeySpace(valueBytes: 10).Value);

    [FactOnLinux]
    public void Correct_responses_are_counted_and_timed()
    {
        using var server = new ScriptedServer(_ => Response(200, Value));
        var result = JobRunner.Run(Job(server.Port));

        Assert.Equal(0, result.Errors);
        Assert.Null(result.FirstError);
        Assert.InRange(result.Requests, 1, long.MaxValue);
        Assert.Equal(0, result.Writes);
        Assert.InRange(result.P50, 0.1, result.P99);
        Assert.InRange(result.P99, result.P50, result.Maximum);
    }

    [FactOnLinux]
    public void An_error_response_counts_as_an_error_and_not_as_a_completed_request()
    {
        using var server = new ScriptedServer(_ => Response(503, "{\"error\":\"no leader\"}"));
        var result = JobRunner.Run(Job(server.Port));

        Assert.Equal(0, result.Requests);
        Assert.InRange(result.Errors, 1, long.MaxValue);
        Assert.Equal("status 503: {\"error\":\"no leader\"}", result.FirstError);
    }

    [FactOnLinux]
    public void A_read_of_an_unexpected_value_counts_as_an_error()
    {
        using var server = new ScriptedServer(_ => Response(200, "0123456789"));
        var result = JobRunner.Run(Job(server.Port));

        Assert.Equal(0, result.Requests);
        Assert.Equal("status 200: 0123456789", result.FirstError);
    }

    [FactOnLinux]
    public void A_broken_connection_counts_as_an_error_while_other_requests_succeed()
    {
        using var server = new ScriptedServer(number => number % 5 == 4 ? null : Response(200, Value));
        var result = JobRunner.Run(Job(server.Port));

        Assert.InRange(result.Requests, 1, long.MaxValue);
        Assert.InRange(result.Errors, 1, long.MaxValue);
    }

    [FactOnLinux]
    public void A_fill_retries_refused_keys_and_does_not_count_429_as_an_error()
    {
        const int keys = 50;
        var stored = new HashSet<string>(StringComparer.Ordinal);
        using var server = new ScriptedServer((number, request) =>
        {
            if (number % 7 == 3)
            {
                return Response(number == 24 ? 503 : 429, "{}");
            }

            lock (stored)
            {
                stored.Add(request.Split(' ')[1]);
            }

            return Response(200, "{\"revision\":1}");
        });
        var result = JobRunner.Run(Job(server.Port) with { Kind = LoadKind.Fill, Keys = keys });

        Assert.Equal(keys, result.Writes);
        Assert.Equal(keys, stored.Count);
        Assert.Equal((1, "status 503: {}"), (result.Errors, result.FirstError));
    }

    [FactOnLinux]
    public void Each_port_gets_only_keys_with_its_own_prefixes()
    {
        ConcurrentDictionary<string, bool> atFirst = new(StringComparer.Ordinal), atSecond = new(StringComparer.Ordinal);
        using var first = new ScriptedServer((_, request) => RecordPrefix(atFirst, request));
        using var second = new ScriptedServer((_, request) => RecordPrefix(atSecond, request));
        JobRunner.Run(
            Job(first.Port) with { Kind = LoadKind.Fill, Threads = 1, Ports = [first.Port, second.Port], Prefixes = [["a/"], ["b/"]] });

        Assert.Equal("a", Assert.Single(atFirst.Keys));
        Assert.Equal("b", Assert.Single(atSecond.Keys));

        static string RecordPrefix(ConcurrentDictionary<string, bool> prefixes, string request)
        {
            prefixes[request.Split('/')[4]] = true;
            return Response(200, "{\"revision\":1}");
        }
    }

    [Fact]
    public void A_caller_with_several_prefixes_chooses_one_for_each_request()
    {
        var caller = new Caller(Job(1), [new KevaDialect(new KeySpace(10, "a/")), new KevaDialect(new KeySpace(10, "b/"))], null, 1, 0);
        var prefixes = Enumerable.Range(0, 100).Select(now =>
        {
            caller.TryStart(now);
            return Encoding.ASCII.GetString(caller.Request.Bytes).Split('/')[4];
        });

        Assert.InRange(prefixes.Count(prefix => prefix == "a"), 30, 70);
    }

    private static LoadJob Job(int port) => new()
    {
        Dialect = DialectName.Keva,
        Ports = [port],
        Connections = 3,
        Threads = 2,
        Seconds = 1,
        Keys = 10,
        ValueBytes = 10,
        ServerProcesses = [Environment.ProcessId],
    };

    private static string Response(int status, string body) => $"HTTP/1.1 {status} Words\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    /// <summary>
    /// Answers requests by their number, counted across all connections. If the script has no answer, closes the connection.
    /// </summary>
    private sealed class ScriptedServer : IDisposable
    {
        private readonly Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        private readonly Func<int, string, string?> answer;
        private int requests = -1;

        public ScriptedServer(Func<int, string?> answer)
            : this((number, _) => answer(number))
        {
        }

        public ScriptedServer(Func<int, string, string?> answer)
        {
            this.answer = answer;
            listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            listener.Listen();
            RunOnThread(Accept);
        }

        public int Port => ((IPEndPoint)listener.LocalEndPoint!).Port;

        public void Dispose() => listener.Dispose();

        // Use dedicated threads: the thread pool is busy with other tests.
        private static void RunOnThread(Action action) => new Thread(() =>
        {
            try
            {
                action();
            }
            catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
            {
                // Disposed of, or the client went away.
            }
        })
        {
            IsBackground = true,
        }.Start();

        private void Accept()
        {
            while (true)
            {
                var connection = listener.Accept();
                RunOnThread(() => Serve(connection));
            }
        }

        private void Serve(Socket connection)
        {
            using (connection)
            {
                // Requests are small and one at a time, so each comes in one piece.
                var buffer = new byte[4096];
                int count;
                while ((count = connection.Receive(buffer)) > 0)
                {
                    if (answer(Interlocked.Increment(ref requests), Encoding.ASCII.GetString(buffer, 0, count)) is not { } response)
                    {
                        return;
                    }

                    connection.Send(Encoding.ASCII.GetBytes(response));
                }
            }
        }
    }
}
