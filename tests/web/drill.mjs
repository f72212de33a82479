/* An administrator runs the failover drill, publishes a missing MX record, and runs it again. */
import { browse, check, login, open, please } from './browser.mjs';

await browse(async (page) => {
  const section = page.getByRole('region', { name: 'Failover drill' });
  const button = section.getByRole('button', { name: 'Run the drill' });

  await login(page);
  await open(page, 'checks');
  await button.click();
  await section.getByText('no usable MX host would remain').waitFor();
  await check(page, 'a drill with errors');

  await please('publish');
  await button.click();
  await section.getByText('The cluster would survive the loss of any one server.').waitFor();
});
