// `npx node test/e2e/receivers/pictures.ts`: the case `shown` of the suite `receivers`, with pictures of what it left for docs/images/.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { findBrowser, inBrowser, takePicture } from '../harness/browser.ts';
import { type Dashboard, dashboardHtml } from './dashboard.ts';
import { JAEGER_URL } from './telemetry.ts';

/** Where they go; null: none are taken. */
export const PICTURES: string | null = process.env['CANARY_PICTURES'] ?? null;

interface Sights {
  readonly dashboard: Dashboard;
  readonly trace: string;
  /** The path of the page of rollouts. */
  readonly site: string;
}

const wide = (width: number, height = 100) => ({ viewport: { width, height } });

export const takePictures = async (folder: string, { dashboard, trace, site }: Sights): Promise<void> => {
  await takePicture({ html: dashboardHtml(dashboard) }, join(folder, 'dashboard.png'), wide(862));
  await takePicture({ url: pathToFileURL(site).href }, join(folder, 'page-after.png'), wide(860));
  await inBrowser(wide(1100, 640), async (page) => {
    await page.goto(`${JAEGER_URL}/trace/${trace}?uiEmbed=v0&uiTimelineHideMinimap=1&uiTimelineHideSummary=1`);
    await page.getByText('between two jobs').first().waitFor();
    await page.screenshot({ path: join(folder, 'trace.png') });
  });
  // Where it is installed: a third of the bytes.
  const files = ['dashboard.png', 'page-after.png', 'trace.png'];
  spawnSync('pngquant', ['--force', '--nofs', '--ext', '.png', '128', ...files], { cwd: folder });
};

if (import.meta.main) {
  const env = {
    ...process.env,
    CHROMIUM: findBrowser(),
    CANARY_PICTURES: PICTURES ?? join(import.meta.dirname, '../../../docs/images'),
  };
  const run = [join(import.meta.dirname, '../run.ts'), 'receivers', '--only', 'shown'];
  process.exitCode = spawnSync(process.execPath, run, { env, stdio: 'inherit' }).status ?? 1;
}
