using System.Text;
using Akka.Hosting;

namespace Keva;

/// <summary>
/// Builds HOCON text with one line for each setting. A setting without a value is left out, so that a fallback configuration can set it.
/// </summary>
internal sealed class HoconLines
{
    private readonly StringBuilder lines = new();

    /// <param name="path">The path of the setting.</param>
    /// <param name="value">The value in HOCON; null for none.</param>
    public HoconLines Add(string path, string? value)
    {
        if (value is not null)
        {
            lines.Append(path).Append(" = ").AppendLine(value);
        }

        return this;
    }

    /// <summary>Adds the lines in front of the actor system's configuration, so that they override it.</summary>
    public void PrependTo(AkkaConfigurationBuilder builder)
    {
        if (lines.Length > 0)
        {
            builder.AddHocon(lines.ToString(), HoconAddMode.Prepend);
        }
    }
}
