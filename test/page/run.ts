// The page of rollouts as the bundle writes it, in a real browser.
//
//   npx node test/page/run.ts [-- --picture]      with --picture it replaces docs/images/page.png

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import axe from 'axe-core';
import type { Page } from 'playwright-core';
import { renderStatusPage } from '../../src/report/page/render.ts';
import { DESKTOP, findBrowser, inBrowser, PHONE, takePicture } from '../e2e/harness/browser.ts';
import { createLedger } from '../e2e/harness/claims.ts';
import { writeExample } from './releases.ts';

const { values } = parseArgs({ options: { picture: { type: 'boolean', default: false } } });
const ledger = createLedger(console.log);

const claim = (where: string, what: string, is: unknown, wanted: unknown): void =>
  ledger.of(where).claim(what, isDeepStrictEqual(is, wanted), is);

const shown = (page: Page): Promise<number> => page.locator('li:visible').count();

const claimFits = async (where: string, page: Page): Promise<void> =>
  claim(
    where,
    'as wide as the screen',
    await page.evaluate('document.documentElement.scrollWidth'),
    page.viewportSize()?.width,
  );

/** Its picture. */
const open = async (where: string, page: Page, url: string): Promise<Buffer> => {
  const noise: string[] = [];
  page.on('console', (message) => noise.push(message.text())).on('pageerror', ({ message }) => noise.push(message));
  page.on('request', (request) => request.url() === url || noise.push(request.url()));
  await page.goto(url);
  claim(where, 'first line and entries', [await page.title(), await shown(page)], ['2 rollouts are open', 10]);
  claim(where, 'no error, no other request', noise, []);
  await claimFits(where, page);
  const faults = await page.evaluate(
    `${axe.source};axe.run().then(({ violations }) => violations.map(({ id }) => id))`,
  );
  claim(where, 'axe finds no fault', faults, []);
  return page.screenshot({ fullPage: true });
};

const useByHand = async (page: Page): Promise<void> => {
  const boxes = await Promise.all((await page.locator('a, input').all()).map((one) => one.boundingBox()));
  claim('phone', 'links and filter are 44 px high', boxes.filter((box) => (box?.height ?? 0) >= 44).length, 8);
  await page.getByRole('searchbox').tap();
  await page.keyboard.type('Rolled eu-west');
  const found = (): Promise<string[]> => page.locator('li:visible h3').allTextContents();
  claim('phone', 'the filter', await found(), ['shop/cart in eu-west']);
  await page.reload();
  claim('phone', 'its address keeps it', await found(), ['shop/cart in eu-west']);
  await page.getByRole('searchbox').fill('nowhere');
  claim('phone', 'says that nothing fits', await page.getByRole('status').isVisible(), true);
  const isOld = (): Promise<boolean> => page.locator('#old').isVisible();
  const now = await isOld();
  await page.clock.setFixedTime(Date.now() + 3 * 3_600_000);
  await page.reload();
  claim('phone', 'called old now, and in three hours', [now, await isOld()], [false, true]);
};

const withOddTexts = async (page: Page): Promise<void> => {
  const text = `"><img src=x><script>document.title='ran'</script>${'w'.repeat(253)}`;
  const told = {
    namespace: text,
    deployment: text,
    text,
    standing: 'halted',
    runUrl: 'javascript:1//actions/runs/1',
  } as const;
  const history = {
    key: '',
    reach: text,
    problems: [text],
    rollouts: [{ ...told, cluster: text, at: 0, commit: text, title: text }],
  };
  const lists = {
    open: [{ ...told, versions: text, percent: null, step: text, savedAt: null }],
    stable: [{ ...told, version: text }],
  };
  const snapshots = [{ ...lists, schemaVersion: 1 as const, cluster: text, scope: text, at: 0, problems: [], history }];
  await page.setContent(renderStatusPage({ snapshots, history, expected: [], problems: [] }));
  claim(
    'odd texts',
    'entries, and elements made of text',
    [await shown(page), await page.locator('main :is(img, script, a)').count()],
    [3, 0],
  );
  await claimFits('odd texts', page);
};

const sideBySide = (desktop: Buffer, phone: Buffer): Promise<void> => {
  const [wide, narrow] = [desktop, phone].map((png) => `data:image/png;base64,${png.toString('base64')}`);
  const html = `<!doctype html><body style="margin:0;display:flex;background:#f6f8fa"><img src="${wide}"><div style="width:360px;margin:20px 0;border-radius:16px;background:url(${narrow})"></div>`;
  return takePicture({ html }, join(import.meta.dirname, '../../docs/images/page.png'), {
    viewport: { width: 1480, height: 600 },
  });
};

findBrowser();
const workspace = mkdtempSync(join(tmpdir(), 'canary-rollout-page-'));
try {
  const url = pathToFileURL(await writeExample(workspace)).href;
  const desktop = await inBrowser(DESKTOP, (page) => open('desktop', page, url));
  const phone = await inBrowser({ ...PHONE, colorScheme: 'dark' }, async (page) => {
    const picture = await open('phone', page, url);
    await useByHand(page);
    return picture;
  });
  await inBrowser({ ...PHONE, viewport: { width: 320, height: 568 } }, withOddTexts);
  await inBrowser({ ...PHONE, javaScriptEnabled: false }, async (page) => {
    await page.goto(url);
    claim('no script', 'all entries', await shown(page), 10);
  });
  if (values.picture) await sideBySide(desktop, phone);
} finally {
  rmSync(workspace, { recursive: true, force: true });
}
console.log(`${ledger.passed()} passed, ${ledger.failed()} failed`);
process.exitCode = ledger.failed() === 0 ? 0 : 1;
