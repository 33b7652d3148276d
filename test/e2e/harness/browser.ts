import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type BrowserContextOptions, chromium, type Page } from 'playwright-core';

export const DESKTOP: BrowserContextOptions = { viewport: { width: 1100, height: 700 } };
export const PHONE: BrowserContextOptions = { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true };

/**
 * By default, Chromium contacts Google at every start. The resolver rule also applies to pages, so that only localhost
 * resolves.
 */
const CHROMIUM_FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-proxy-server',
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost',
];

const BROWSER_PACKAGES = ['chromium', 'fonts-liberation', 'fonts-noto-color-emoji'];

const findOnPath = (name: string): string | undefined =>
  (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((folder) => join(folder, name))
    .find(existsSync);

/**
 * Returns Chromium's path. As root, it installs Debian's package if none is found. Call it before a stack starts,
 * because a stack has no network.
 */
export const findBrowser = (): string => {
  const browserPath =
    process.env['CHROMIUM'] ?? findOnPath('chromium') ?? findOnPath('chromium-browser') ?? findOnPath('google-chrome');
  if (browserPath !== undefined) return browserPath;
  if (process.getuid?.() !== 0 || findOnPath('apt-get') === undefined)
    throw new Error(`no browser was found: install ${BROWSER_PACKAGES.join(' ')}, or set CHROMIUM to the path of one`);
  for (const args of [['update'], ['install', '--yes', '--no-install-recommends', ...BROWSER_PACKAGES]])
    execFileSync('apt-get', args, { stdio: ['ignore', 'ignore', 'inherit'] });
  return '/usr/bin/chromium';
};

/** Runs a callback with a page of a headless browser that has an empty profile, and then closes the browser. */
export const withBrowserPage = async <Value>(
  device: BrowserContextOptions,
  callback: (page: Page) => Promise<Value>,
): Promise<Value> => {
  const browser = await chromium.launch({ executablePath: findBrowser(), args: CHROMIUM_FLAGS });
  try {
    return await callback(await browser.newPage({ locale: 'en-GB', timezoneId: 'UTC', ...device }));
  } finally {
    await browser.close();
  }
};
