using Microsoft.Extensions.Logging;

namespace Keva.Client.Telemetry;

/// <summary>A configuration provider exists before the application's logging. <c>AddKevaClient</c> hands that logging to it.</summary>
internal interface ILateLogging
{
    void LogTo(ILoggerFactory loggers);
}
