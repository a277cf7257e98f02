using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Node.Security.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Node.Security;

/// <summary>
/// The node's certificate. This class reads the certificate again when its files change. A renewal writes the files one after the other, so
/// they may not match for a moment. As long as the files cannot be used, the previous certificate stays in use. Connections that are
/// already open end only if their authority is removed. Any thread may read the properties.
/// </summary>
internal sealed class CertificateStore : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private readonly SecuritySettings settings;
    private readonly Lock gate = new();
    private PemFile[] activeFiles;
    private string? lastProblem;
    private ILogger logger = NullLogger.Instance;
    private TimeProvider time = TimeProvider.System;
    private ITimer? timer;
    private Func<string?>? requiredName;
    private bool isDisposed;
    private volatile NodeCertificate current;
    private volatile string? problem;

    /// <exception cref="IOException">A file cannot be used; the message says which and why.</exception>
    public CertificateStore(SecuritySettings settings)
    {
        this.settings = settings;
        activeFiles = Read();
        current = Parse(activeFiles);
        Lifetimes.Update(current.Authorities);
    }

    public TlsMode Mode => settings.Mode;

    public NodeCertificate Current => current;

    public AuthorityLifetimes Lifetimes { get; } = new();

    /// <summary>Why the present files cannot be used; null if they are valid and the node uses them.</summary>
    public string? Problem => problem;

    /// <summary>Whether the node can open new connections now, and could do so after a restart.</summary>
    public bool IsUsable => problem is null && current.ValidateTime(time.GetUtcNow()) is null;

    /// <summary>Starts to check the files every few seconds, and logs each change.</summary>
    /// <param name="findName">Returns the name that other nodes expect in the certificate; null while there is no other node.</param>
    public void StartPolling(TimeProvider clock, ILogger log, Func<string?> findName)
    {
        lock (gate)
        {
            logger = log;
            requiredName = findName;
            time = clock;
            timer = isDisposed ? null : clock.CreateTimer(_ => OnTimer(), state: null, PollInterval, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Reads the files again. Uses them if they have changed and are valid.</summary>
    public void Reload()
    {
        string? found = null;
        try
        {
            Use(Read());
        }
        catch (IOException exception)
        {
            found = exception.Message;
            ReloadAuthorities();
        }

        // A file may be only half written now, so report a problem only after two checks in a row have found it.
        problem = string.Equals(found, lastProblem, StringComparison.Ordinal) ? found : null;
        lastProblem = found;
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            timer?.Dispose();
        }
    }

    private void OnTimer()
    {
        lock (gate)
        {
            if (!isDisposed)
            {
                Reload();
                timer!.Change(PollInterval, Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <exception cref="IOException">The files cannot be used.</exception>
    private void Use(PemFile[] files)
    {
        if (!files.Zip(activeFiles).Any(pair => IsChanged(pair.First, pair.Second)))
        {
            return;
        }

        var next = Parse(files);
        if (ValidateRenewal(next) is { } reason)
        {
            throw files[0].Problem(reason);
        }

        Lifetimes.Update(next.Authorities);
        current = next;
        LogChanges(from: activeFiles, to: files);
        activeFiles = files;
    }

    // A defect that the certificate in use has, too, is no reason to refuse the files: they may remove an authority.
    private string? ValidateRenewal(NodeCertificate next)
    {
        var now = time.GetUtcNow();
        if (current.ValidateTime(now) is null && next.ValidateTime(now) is { } reason)
        {
            return reason;
        }

        return requiredName?.Invoke() is { } name && PeerTrust.ValidateName(current.Certificate, name) is null
            ? PeerTrust.ValidateName(next.Certificate, name)
            : null;
    }

    // A failed renewal must not keep a removed authority trusted.
    private void ReloadAuthorities()
    {
        try
        {
            Use([activeFiles[0], activeFiles[1], ReadAuthorities()]);
        }
        catch (IOException)
        {
            // The caller already reports that the files cannot be used.
        }
    }

    private void LogChanges(PemFile[] from, PemFile[] to)
    {
        if (IsChanged(from[0], to[0]) || IsChanged(from[1], to[1]))
        {
            NodeLog.CertificateRenewed(logger, settings.Certificate, CertificateText.TimeOf(current.NotAfter));
        }

        if (IsChanged(from[2], to[2]))
        {
            NodeLog.AuthoritiesChanged(
                logger,
                settings.Ca,
                PrintableText.Sanitize(string.Join(
                    ", ",
                    current.Authorities.Select(authority => $"{authority.Subject} until {CertificateText.TimeOf(authority.NotAfter)}"))));
        }
    }

    private static bool IsChanged(PemFile before, PemFile now) => !before.Bytes.AsSpan().SequenceEqual(now.Bytes);

    private PemFile[] Read() =>
    [
        PemFile.Read("security.certificate", settings.Certificate),
        PemFile.Read("security.key", settings.Key),
        ReadAuthorities(),
    ];

    private PemFile ReadAuthorities() => PemFile.Read("security.ca", settings.Ca);

    private static NodeCertificate Parse(PemFile[] files) => NodeCertificate.FromPem(files[0], files[1], files[2]);
}
