// `npx node test/e2e/receivers/pictures.ts` runs the `shown` case of the `receivers` suite, and saves a screenshot of
// its trace in Jaeger as docs/images/trace.png.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { findBrowser, withBrowserPage } from '../harness/browser.ts';
import { JAEGER_URL } from './telemetry.ts';

/** The folder for the screenshots. If null, none are taken. */
export const SCREENSHOT_FOLDER: string | null = process.env['CANARY_PICTURES'] ?? null;

export const saveTraceScreenshot = async (folder: string, trace: string): Promise<void> => {
  await withBrowserPage({ viewport: { width: 1100, height: 640 } }, async (page) => {
    await page.goto(`${JAEGER_URL}/trace/${trace}?uiEmbed=v0&uiTimelineHideMinimap=1&uiTimelineHideSummary=1`);
    await page.getByText('between two jobs').first().waitFor();
    await page.screenshot({ path: join(folder, 'trace.png') });
  });
  // If `pngquant` is installed, it shrinks the file to a third of its size.
  spawnSync('pngquant', ['--force', '--nofs', '--ext', '.png', '128', 'trace.png'], { cwd: folder });
};

if (import.meta.main) {
  const env = {
    ...process.env,
    CHROMIUM: findBrowser(),
    CANARY_PICTURES: SCREENSHOT_FOLDER ?? join(import.meta.dirname, '../../../docs/images'),
  };
  const runArgs = [join(import.meta.dirname, '../run.ts'), 'receivers', '--only', 'shown'];
  process.exitCode = spawnSync(process.execPath, runArgs, { env, stdio: 'inherit' }).status ?? 1;
}
