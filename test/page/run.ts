// Tests the status page that the bundle writes, in a real browser.
//
//    npx node test/page/run.ts

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import axe from 'axe-core';
import type { Page } from 'playwright-core';
import { renderStatusPage } from '../../src/report/page/render.ts';
import { DESKTOP, findBrowser, PHONE, withBrowserPage } from '../e2e/harness/browser.ts';
import { createResultRecorder } from '../e2e/harness/claims.ts';
import { writeExampleStatusPage } from './releases.ts';

const recorder = createResultRecorder(console.log);

const expectDeepEqual = (view: string, description: string, actual: unknown, expected: unknown): void =>
  recorder.of(view).claim(description, isDeepStrictEqual(actual, expected), actual);

const countVisibleEntries = (page: Page): Promise<number> => page.locator('li:visible').count();

const expectNoHorizontalScroll = async (view: string, page: Page): Promise<void> =>
  expectDeepEqual(
    view,
    'the page does not scroll horizontally',
    await page.evaluate('document.documentElement.scrollWidth'),
    page.viewportSize()?.width,
  );

/** Opens the status page, and checks its content, layout and accessibility. */
const checkPage = async (view: string, page: Page, url: string): Promise<void> => {
  const unexpectedEvents: string[] = [];
  page
    .on('console', (message) => unexpectedEvents.push(message.text()))
    .on('pageerror', ({ message }) => unexpectedEvents.push(message));
  page.on('request', (request) => request.url() === url || unexpectedEvents.push(request.url()));
  await page.goto(url);
  expectDeepEqual(
    view,
    'the title and the number of entries are correct',
    [await page.title(), await countVisibleEntries(page)],
    ['2 rollouts are open', 10],
  );
  expectDeepEqual(view, 'there are no console errors or extra requests', unexpectedEvents, []);
  await expectNoHorizontalScroll(view, page);
  const violations = await page.evaluate(
    `${axe.source};axe.run().then(({ violations }) => violations.map(({ id }) => id))`,
  );
  expectDeepEqual(view, 'axe finds no accessibility violations', violations, []);
};

const checkPhoneInteractions = async (page: Page): Promise<void> => {
  const boxes = await Promise.all((await page.locator('a, input').all()).map((element) => element.boundingBox()));
  expectDeepEqual(
    'phone',
    'links and the filter box are at least 44 px high',
    boxes.filter((box) => (box?.height ?? 0) >= 44).length,
    8,
  );
  await page.getByRole('searchbox').tap();
  await page.keyboard.type('Rolled eu-west');
  const listVisibleTitles = (): Promise<string[]> => page.locator('li:visible h3').allTextContents();
  expectDeepEqual('phone', 'the filter shows only matching entries', await listVisibleTitles(), [
    'shop/cart in eu-west',
  ]);
  await page.reload();
  expectDeepEqual('phone', 'the filter survives a reload', await listVisibleTitles(), ['shop/cart in eu-west']);
  await page.getByRole('searchbox').fill('nowhere');
  expectDeepEqual(
    'phone',
    'a notice appears if nothing matches the filter',
    await page.getByRole('status').isVisible(),
    true,
  );
  const isStaleNoticeVisible = (): Promise<boolean> => page.locator('#old').isVisible();
  const isStaleNow = await isStaleNoticeVisible();
  await page.clock.setFixedTime(Date.now() + 3 * 3_600_000);
  await page.reload();
  expectDeepEqual(
    'phone',
    'the stale notice is hidden now, and shown after three hours',
    [isStaleNow, await isStaleNoticeVisible()],
    [false, true],
  );
};

const checkHostileTextIsEscaped = async (page: Page): Promise<void> => {
  const text = `"><img src=x><script>document.title='ran'</script>${'w'.repeat(253)}`;
  const entry = {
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
    rollouts: [{ ...entry, cluster: text, at: 0, commit: text, title: text }],
  };
  const lists = {
    open: [{ ...entry, versions: text, percent: null, step: text, savedAt: null }],
    stable: [{ ...entry, version: text }],
  };
  const snapshots = [{ ...lists, schemaVersion: 1 as const, cluster: text, scope: text, at: 0, problems: [], history }];
  await page.setContent(renderStatusPage({ snapshots, history, expectedClusters: [], problems: [] }));
  expectDeepEqual(
    'untrusted text',
    'all entries are shown, and no text becomes an HTML element',
    [await countVisibleEntries(page), await page.locator('main :is(img, script, a)').count()],
    [3, 0],
  );
  await expectNoHorizontalScroll('untrusted text', page);
};

findBrowser();
const workspace = mkdtempSync(join(tmpdir(), 'canary-rollout-page-'));
try {
  const url = pathToFileURL(await writeExampleStatusPage(workspace)).href;
  await withBrowserPage(DESKTOP, (page) => checkPage('desktop', page, url));
  await withBrowserPage({ ...PHONE, colorScheme: 'dark' }, async (page) => {
    await checkPage('phone', page, url);
    await checkPhoneInteractions(page);
  });
  await withBrowserPage({ ...PHONE, viewport: { width: 320, height: 568 } }, checkHostileTextIsEscaped);
  await withBrowserPage({ ...PHONE, javaScriptEnabled: false }, async (page) => {
    await page.goto(url);
    expectDeepEqual('without JavaScript', 'all entries are shown', await countVisibleEntries(page), 10);
  });
} finally {
  rmSync(workspace, { recursive: true, force: true });
}
console.log(`${recorder.passed()} passed, ${recorder.failed()} failed`);
process.exitCode = recorder.failed() === 0 ? 0 : 1;
