using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Keva.Greeter;

/// <summary>Answers with the setting <c>Greeting</c>, which comes from Keva.</summary>
public sealed class Program
{
    // WebApplicationFactory takes this class as a type argument, so the class cannot be static.
    private Program()
    {
    }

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
