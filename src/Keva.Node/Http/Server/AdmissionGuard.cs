using Keva.Node.Gateway;
using Keva.Node.Services.Access;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Server;

/// <summary>
/// Applies <see cref="ClientAdmission"/> to every request except the probes of health. A connection is checked once for each host that it
/// names.
/// </summary>
internal sealed class AdmissionGuard(ClientAdmission admission)
{
    public bool AcceptsAtOnce(HttpExchange exchange) =>
        admission.IsOpen
        || exchange.RequestHeaders.Host.ToString() == exchange.AdmittedHost
        || exchange.Target.Path is HttpRouter.LivePath or HttpRouter.ReadyPath;

    public async ValueTask<KevaFailure?> CheckAsync(HttpExchange exchange)
    {
        var header = exchange.RequestHeaders.Host.ToString();
        var refusal = await admission.CheckAsync(exchange.ClientAddress, new HostString(header).Host);
        if (refusal is null && !admission.IsOpen)
        {
            exchange.AdmittedHost = header;
        }

        return refusal;
    }
}
