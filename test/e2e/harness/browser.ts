import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type BrowserContextOptions, chromium, type Page } from 'playwright-core';

export const DESKTOP: BrowserContextOptions = { viewport: { width: 1100, height: 700 } };
export const PHONE: BrowserContextOptions = { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true };

/** Left alone, Chromium calls its maker at every start. The last rule holds for pages too: only this machine is found. */
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-proxy-server',
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost',
];

const PACKAGES = ['chromium', 'fonts-liberation', 'fonts-noto-color-emoji'];

const onPath = (name: string): string | undefined =>
  (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((folder) => join(folder, name))
    .find(existsSync);

/** The path of Chromium; as root, Debian's is installed if there is none. A stack has no network: call it before one starts. */
export const findBrowser = (): string => {
  const found = process.env['CHROMIUM'] ?? onPath('chromium') ?? onPath('chromium-browser') ?? onPath('google-chrome');
  if (found !== undefined) return found;
  if (process.getuid?.() !== 0 || onPath('apt-get') === undefined)
    throw new Error(`no browser was found: install ${PACKAGES.join(' ')}, or set CHROMIUM to the path of one`);
  for (const words of [['update'], ['install', '--yes', '--no-install-recommends', ...PACKAGES]])
    execFileSync('apt-get', words, { stdio: ['ignore', 'ignore', 'inherit'] });
  return '/usr/bin/chromium';
};

/** A page of a headless browser with an empty profile, for the time of `act`. */
export const inBrowser = async <Value>(
  device: BrowserContextOptions,
  act: (page: Page) => Promise<Value>,
): Promise<Value> => {
  const browser = await chromium.launch({ executablePath: findBrowser(), args: FLAGS });
  try {
    return await act(await browser.newPage({ locale: 'en-GB', timezoneId: 'UTC', ...device }));
  } finally {
    await browser.close();
  }
};

/** Saves all of a page as a PNG file. */
export const takePicture = (
  source: { readonly html: string } | { readonly url: string },
  path: string,
  device: BrowserContextOptions = DESKTOP,
): Promise<void> =>
  inBrowser(device, async (page) => {
    await ('html' in source ? page.setContent(source.html) : page.goto(source.url, { waitUntil: 'networkidle' }));
    await page.screenshot({ path, fullPage: true });
  });
