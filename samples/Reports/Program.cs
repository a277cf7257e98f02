using Reports;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddKevaLeader<ReportWriter>("reports");
await builder.Build().RunAsync();
