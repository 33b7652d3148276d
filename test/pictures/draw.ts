// `npx node test/pictures/draw.ts` redraws the pictures in docs/images/ that show the releases of releases.ts.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withBrowserPage } from '../e2e/harness/browser.ts';
import { COMMENT_VIEWPORT, showMarkdown } from './markdown.ts';

const PICTURES = [
  ['report.png', 'promoted.md', 'light'],
  ['report-rolled-back.png', 'rolled-back.md', 'light'],
  ['live-view.png', 'live-view.html', 'dark'],
  ['chat.png', 'chat.html', 'light'],
  ['dashboard.png', 'dashboard.html', 'light'],
  ['page-after.png', 'site/index.html', 'light'],
] as const;

const folder = mkdtempSync(join(tmpdir(), 'canary-rollout-pictures-'));
try {
  execFileSync(process.execPath, [join(import.meta.dirname, 'releases.ts'), folder], { stdio: 'inherit' });
  await withBrowserPage({ viewport: COMMENT_VIEWPORT, deviceScaleFactor: 1.5 }, async (page) => {
    // The status page would otherwise warn that it is old, because the releases run in virtual time.
    await page.clock.setFixedTime(0);
    for (const [picture, source, colorScheme] of PICTURES) {
      const text = readFileSync(join(folder, source), 'utf8');
      const path = join(import.meta.dirname, '../../docs/images', picture);
      await page.emulateMedia({ colorScheme });
      await (source.endsWith('.md') ? showMarkdown(page, text) : page.setContent(text));
      await page.screenshot({ path, fullPage: true });
      // If `pngquant` is installed, it shrinks the file to a third of its size.
      spawnSync('pngquant', ['--force', '--nofs', '--ext', '.png', '128', path]);
    }
  });
} finally {
  rmSync(folder, { recursive: true, force: true });
}
