/* The node stores a new event, but its answer is lost.  The user corrects the title, and saves again. */
import { fill } from './browser.mjs';
import { browseCalendar, dialog, press, save, visit } from './calendar.mjs';

await browseCalendar(async (page) => {
  await visit(page, 'calendar/week.2040-07-02');
  await page.evaluate(() => {
    const real = window.fetch;

    window.fetch = async (url, options) => {
      const response = await real(url, options);

      if (options?.method === 'PUT' && options.body.includes('First thought')) throw new TypeError('lost');
      return response;
    };
  });
  await press(page, 'New event');
  const editor = dialog(page, 'New event');
  await fill(editor, { Title: 'First thought' });
  await press(editor, 'Save');
  await editor.getByRole('alert').waitFor();
  await fill(editor, { Title: 'Second thought' });
  await save(page, editor);
});
