// `npx node test/e2e/receivers/pictures.ts` runs the `shown` case of the `receivers` suite, and saves screenshots of
// its results in docs/images/.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { findBrowser, saveScreenshot, withBrowserPage } from '../harness/browser.ts';
import { type EvaluatedDashboard, renderDashboardHtml } from './dashboard.ts';
import { JAEGER_URL } from './telemetry.ts';

/** The folder for the screenshots. If null, none are taken. */
export const SCREENSHOT_FOLDER: string | null = process.env['CANARY_PICTURES'] ?? null;

interface ScreenshotSources {
  readonly dashboard: EvaluatedDashboard;
  readonly trace: string;
  /** The file path of the HTML page that lists rollouts. */
  readonly site: string;
}

const buildViewport = (width: number, height = 100) => ({ viewport: { width, height } });

export const saveDocsScreenshots = async (
  folder: string,
  { dashboard, trace, site }: ScreenshotSources,
): Promise<void> => {
  await saveScreenshot({ html: renderDashboardHtml(dashboard) }, join(folder, 'dashboard.png'), buildViewport(862));
  await saveScreenshot({ url: pathToFileURL(site).href }, join(folder, 'page-after.png'), buildViewport(860));
  await withBrowserPage(buildViewport(1100, 640), async (page) => {
    await page.goto(`${JAEGER_URL}/trace/${trace}?uiEmbed=v0&uiTimelineHideMinimap=1&uiTimelineHideSummary=1`);
    await page.getByText('between two jobs').first().waitFor();
    await page.screenshot({ path: join(folder, 'trace.png') });
  });
  // If `pngquant` is installed, it shrinks the files to a third of their size.
  const files = ['dashboard.png', 'page-after.png', 'trace.png'];
  spawnSync('pngquant', ['--force', '--nofs', '--ext', '.png', '128', ...files], { cwd: folder });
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
