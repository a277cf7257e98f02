using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Harness.Browser;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Monitoring;

public sealed class DashboardLocksTests(ITestOutputHelper output)
{
    [FactIfProgram(BrowserPage.Program)]
    public async Task The_page_shows_locks_and_queues_and_their_names_stay_text()
    {
        const string Markup = "<img src=x><b>web2</b>";
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await using var keva = new KevaClient(node.Url);
        var options = new KevaLockOptions { TimeToLive = TimeSpan.FromHours(1), Wait = null };
        await using var leader = await keva.TryAcquireLockAsync("reports", options);
        await using var stuck = await keva.TryAcquireLockAsync("shop/import", options with { HolderName = Markup });
        var waiting = keva.TryAcquireLockAsync("reports", options with { HolderName = "web3" });
        await node.Client.SendAsync(HttpMethod.Delete, $"/v1/locks/shop/import?fence={stuck!.Fence}");
        string[] keys = ["jobs/1", "jobs/2", "jobs/3", "claims/1", "claims/2", "delayed/0000000000001-0-5", "dead/4"];
        await Task.WhenAll(keys.Select(key => keva.SetAsync("queue/mail/" + key, "")));
        await using var page = await BrowserPage.StartAsync(1280, 720, isPhone: false);

        await page.GoToAsync(node.Url + "/#locks");

        await page.WaitForTextAsync("#lock-table", "web3");
        await page.WaitForTextAsync("#lock-table", Markup);
        await page.WaitForTextAsync("#lock-table", "revoked");
        await page.WaitForAsync("document.querySelector('#queue-table tbody').textContent === 'mail2201'", "the queue has its counts");
        await page.SaveScreenshotAsync(Path.Combine(AppContext.BaseDirectory, "screenshots", "locks.png"));
        await page.ResizeAsync(320, 640);
        await page.WaitForAsync("document.documentElement.scrollWidth <= innerWidth", "the page fits a phone");
        Assert.Empty(page.Console);
        await leader!.DisposeAsync();
        await using var next = await waiting;
    }

    [FactIfProgram(BrowserPage.Program)]
    public async Task The_page_lists_dead_letters_as_text_and_retries_or_deletes_them_within_the_rights_of_its_token()
    {
        const string Error = "IOException: <img src=x> is no address";
        byte[] job = [0xFF, .. new byte[100_000]];
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await using (var open = new KevaClient(node.Url))
        {
            await open.SetAsync("queue/mail/dead/1798761600-order-17", job);
            await open.SetAsync(
                "queue/mail/errors/1798761600-order-17",
                $"{Error}\nFailed at: 2027-01-01T08:30:00Z\n{Error}\n   at MailSender.HandleAsync()");
            await open.SetAsync("queue/mail/dead/<b>2</b>", "");
            await open.SetAsync("queue/mail/errors/<b>2</b>", "The command exited with 3.");
        }

        var admin = (await node.DoAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory)).Trim();
        await using var keva = new KevaClient(new KevaClientOptions { Addresses = node.Url, Token = admin });
        var reader = await keva.Operations.CreateTokenAsync("reader", ["operate", "read:queue/*"]);
        await using var page = await BrowserPage.StartAsync(1280, 720, isPhone: false);
        await page.GoToAsync(node.Url + "/#locks");
        await SignInAsync(reader);

        await page.WaitForTextAsync("#letters", Error);
        await page.WaitForTextAsync("#letters", "<b>2</b>");
        await page.ClickAsync("#letters li:first-child summary");
        await page.SaveScreenshotAsync(Path.Combine(AppContext.BaseDirectory, "screenshots", "dead-letters.png"));
        await page.ClickAsync("#letters li:first-child .retry");
        await page.WaitForTextAsync("#letter-note", "has no right 'write:queue/mail/");

        await page.ClickAsync("#sign-out");
        await SignInAsync(admin);
        await page.ClickAsync("#letters li:last-child .danger");
        await page.ClickAsync("#letter-delete");
        await page.WaitForAsync("document.querySelectorAll('#letters li').length === 1", "one dead letter is left");
        await page.ResizeAsync(320, 640);
        await page.WaitForAsync("document.documentElement.scrollWidth <= innerWidth", "the page fits a phone");
        await page.ClickAsync("#letters .retry");
        await page.WaitForTextAsync("#letter-note", "is back in its queue");

        var left = Assert.Single(await keva.ListAsync("queue/").ToArrayAsync());
        Assert.Equal("queue/mail/jobs/1798761600-order-17", left.Key);
        Assert.Equal(job, left.Value.ToArray());

        async Task SignInAsync(string token)
        {
            await page.ClickAsync("#sign-in-token");
            await page.TypeAsync(token);
            await page.PressAsync("Enter");
        }
    }
}
