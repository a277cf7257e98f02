namespace Keva.Tests.LoadGenerator;

[AttributeUsage(AttributeTargets.Method)]
internal sealed class FactOnLinuxAttribute : FactAttribute
{
    public FactOnLinuxAttribute()
    {
        if (!OperatingSystem.IsLinux())
        {
            Skip = "the load generator uses epoll and /proc";
        }
    }
}
