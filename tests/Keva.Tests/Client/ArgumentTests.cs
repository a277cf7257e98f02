using System.Reflection;
using System.Text;
using Keva.Client;

namespace Keva.Tests.Client;

public sealed class ArgumentTests
{
    public static TheoryData<string> Methods =>
        new(typeof(KevaClient).GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
            .Where(method => method.GetParameters() is [{ ParameterType.IsValueType: false }, ..])
            .Select(method => method.ToString()!));

    /// <summary>Calls every method whose first parameter is a reference type, with null and default values.</summary>
    [Theory]
    [MemberData(nameof(Methods))]
    public async Task Null_arguments_throw_ArgumentNullException(string signature)
    {
        await using var keva = new KevaClient("http://127.0.0.1:1");
        var method = typeof(KevaClient).GetMethods().Single(method => method.ToString() == signature);
        var types = method.GetParameters().Select(parameter => parameter.ParameterType);
        var arguments = types.Select(type => type.IsValueType ? Activator.CreateInstance(type) : null).ToArray();

        await Assert.ThrowsAsync<ArgumentNullException>(async () =>
        {
            try
            {
                var result = method.Invoke(keva, arguments);
                await (result is Task task ? task : NextAsync((dynamic)result!));
            }
            catch (TargetInvocationException exception)
            {
                throw exception.InnerException!;
            }
        });
    }

    /// <summary>Applications log the results of reads.</summary>
    [Fact]
    public void ToString_of_a_result_omits_the_stored_value()
    {
        var value = Encoding.UTF8.GetBytes("secret");
        var entry = new KevaEntry("name", value, 7);
        object[] results =
        [
            entry,
            new KevaChange(KevaChangeKind.Set, "name", value, 7),
            new KevaKey("name", 7) { Value = value },
            new KevaTransactionResult(true, 7, [entry]),
        ];

        Assert.All(results, result => Assert.DoesNotContain("secret", result.ToString(), StringComparison.Ordinal));
        Assert.Equal("name at revision 7, 6 bytes", entry.ToString());
    }

    private static async Task NextAsync<T>(IAsyncEnumerable<T> items)
    {
        await using var all = items.GetAsyncEnumerator();
        await all.MoveNextAsync();
    }
}
