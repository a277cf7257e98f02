using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Keva.Tests.Extensions;

/// <summary>The entry point of this assembly, which only <see cref="WebApplicationFactoryTests"/> run.</summary>
internal static class ApplicationUnderTest
{
    public static void Main(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        builder.Logging.ClearProviders();
        var timeout = builder.Configuration.GetValue("LoadTimeout", TimeSpan.FromMinutes(1));
        builder.Configuration.AddKeva("app/", source =>
        {
            source.LoadTimeout = timeout;
            source.ParseJson = true;
        });
        builder.Services.AddKevaServiceRegistration("shop");
        var app = builder.Build();
        app.MapGet("/", (IConfiguration settings) => settings["Greeting"] ?? "Welcome.");
        app.Run();
    }
}
