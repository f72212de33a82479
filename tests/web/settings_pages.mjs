/* Every page of the settings passes axe and fits a phone.  The language follows the user to another browser. */
import { browse, check, facts, login, open, SOON_MS, same } from './browser.mjs';

/* A node on loopback announces no servers.  Thunderbird's format has a placeholder for the user name. */
const AUTOCONFIG = `<clientConfig version="1.1"><emailProvider id="example.org"><incomingServer type="imap">
<hostname>north.example.org</hostname><port>993</port><socketType>SSL</socketType><username>%EMAILADDRESS%</username>
</incomingServer></emailProvider></clientConfig>`;

await browse(
  async (page, context) => {
    await page.route('**/mail/config-v1.1.xml?*', (route) => route.fulfill({ contentType: 'text/xml', body: AUTOCONFIG }));
    await login(page);
    await open(page, 'settings', 'clients');
    await page.locator('dt:text-is("User name") + dd').getByText(facts.user).waitFor();
    await open(page, 'settings', 'general');
    const links = await page.getByRole('navigation', { name: 'Settings' }).getByRole('link').all();
    const routes = await Promise.all(links.map(async (link) => (await link.getAttribute('href')).split('/')[1]));

    for (const route of routes.reverse()) {
      await open(page, 'settings', route);
      await page.locator(`a[href="#settings/${route}"][aria-current]`).waitFor();
      await check(page, route);
      same(
        await page.locator('.pane-scroller').evaluate((pane) => pane.scrollWidth > pane.clientWidth),
        false,
        `${route} overflows`,
      );
    }

    await page.getByLabel('Language').selectOption('Deutsch');
    await page.locator('html[lang=de]').waitFor();

    const storageState = { cookies: await context.cookies() };
    const other = await context.browser().newPage({ ignoreHTTPSErrors: true, locale: 'en-GB', storageState });
    await other.goto(facts.url, { waitUntil: 'commit' }); // the page loads itself again
    await other.locator('html[lang=de]').waitFor({ timeout: SOON_MS });
  },
  { viewport: { width: 390, height: 844 }, colorScheme: 'dark' },
);
