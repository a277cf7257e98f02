using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Harness.Browser;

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
    public async Task The_page_shows_the_content_of_jobs_and_recurring_jobs_and_changes_all_dead_letters_of_a_queue()
    {
        const string Markup = "<img src=x>";
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await using var keva = new KevaClient(cluster.Nodes[0].Url);
        (string Key, string Value)[] keys =
        [
            ("mail/jobs/1", $$"""{"to":"{{Markup}}"}"""), ("mail/claims/1", "web2:4711"), ("mail/jobs/2", """{"to":"bob"}"""),
            ("mail/jobs/3", new string('x', 100_000)), ("mail/delayed/9000000000000-2-4", """{"to":"eve"}"""),
            ("mail/schedules/digest", "2027-01-02T06:00:00Z 0 7 * * * Europe/Berlin"), ("sms/dead/1", "call me"),
            .. Enumerable.Range(100, 40).Select(number => (FormattableString.Invariant($"mail/dead/{number}"), """{"to":"nobody"}""")),
        ];
        await Task.WhenAll(keys.Select(one => keva.SetAsync("queue/" + one.Key, one.Value)));
        await using var page = await BrowserPage.StartAsync(1280, 720, isPhone: false);

        await page.GoToAsync(cluster.Nodes[0].Url + "/#locks");

        await page.WaitForTextAsync("#problems", "The queues have 41 dead letters");
        await page.WaitForTextAsync("#running-jobs", $$"""{"to":"{{Markup}}"}1 · on web2:4711""");
        await page.WaitForTextAsync("#ready-jobs", "bob");
        await page.WaitForTextAsync("#ready-jobs", "Open the content (97.7 KiB)");
        await page.WaitForTextAsync("#delayed-jobs", "after 2 attempts");
        await page.WaitForTextAsync("#schedule-table", "0 7 * * * Europe/Berlin");
        await page.WaitForTextAsync("#letters", "call me");
        await page.ClickAsync("#letter-queues > :first-child .retry");
        await page.WaitForTextAsync("#letter-note", "Retried 40 dead letters of mail.");
        await page.WaitForTextAsync("#ready-count", "25 of 42");
        await page.SaveScreenshotAsync(Path.Combine(AppContext.BaseDirectory, "screenshots", "jobs.png"));
        await page.ResizeAsync(320, 640);
        await page.WaitForAsync("document.documentElement.scrollWidth <= innerWidth", "the page fits a phone");
        await page.ClickAsync("#letter-queues .danger");
        await page.ClickAsync("#letter-delete");
        await page.WaitForTextAsync("#letter-note", "Deleted 1 dead letter of sms.");
        Assert.Empty(await keva.ListAsync("queue/sms/").ToArrayAsync());
        Assert.Empty(page.Console);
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
        await page.ClickAsync("#letters li:first-child .stack summary");
        await page.SaveScreenshotAsync(Path.Combine(AppContext.BaseDirectory, "screenshots", "dead-letters.png"));
        await page.WaitForAsync("document.querySelectorAll('#letters button').length === 0", "a reader is offered no change");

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
