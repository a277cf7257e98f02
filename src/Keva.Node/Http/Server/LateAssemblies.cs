using System.IO.Compression;
using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace Keva.Node.Http.Server;

/// <summary>The assemblies that a node needs only after its start.</summary>
internal static class LateAssemblies
{
    /// <summary>
    /// Loads the assemblies that a node would otherwise load at its first request, its first connection to a peer, or its first error. Each
    /// loaded assembly keeps its file open. Loading later is risky: if no file descriptor is free then, the assembly fails to load, and
    /// remains unavailable until the process ends.
    /// </summary>
    public static void Load()
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            // The native program has no assemblies.
            return;
        }

        Type[] types =
        [
            typeof(IHttpRequestFeature), typeof(HttpContext), typeof(DefaultHttpContext), typeof(HttpRequestStreamReader),
            typeof(ByteString), typeof(DriveInfo), typeof(MetadataReader), typeof(DeflateStream),
        ];
        foreach (var type in types)
        {
            RuntimeHelpers.RunModuleConstructor(type.Module.ModuleHandle);
        }

        // These two assemblies are loaded by name, because they have no type that the list above could use. The runtime loads the first
        // assembly when it formats an exception. The second assembly contains only type forwarders.
        Assembly.Load("System.Diagnostics.StackTrace");
        Assembly.Load("System.Runtime.CompilerServices.Unsafe");
    }
}
