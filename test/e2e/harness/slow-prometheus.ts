import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { PORT } from '../stack/settings.ts';
import type { Stack } from '../stack/stack.ts';
import { getStringAtPath } from './json.ts';
import type { E2eShop, SuiteContext } from './shop.ts';

const SLOW_PROMETHEUS_PORT = 9191;
export const SLOW_PROMETHEUS_URL = `http://127.0.0.1:${SLOW_PROMETHEUS_PORT}`;
export const SLOW_SCRAPE_SECONDS = 15;

/** Starts a second Prometheus that scrapes the same pods every 15 seconds, as is common in production. */
export const startSlowPrometheus = async ({ processes, folders }: Stack): Promise<void> => {
  const isReady = async (): Promise<boolean> => (await fetch(`${SLOW_PROMETHEUS_URL}/-/ready`)).ok;
  // An earlier suite on this stack may have started it.
  if (await isReady().catch(() => false)) return;
  const interval = `${SLOW_SCRAPE_SECONDS}s`;
  const discovery = [{ url: `http://127.0.0.1:${PORT.farmMetrics}/targets`, refresh_interval: '1s' }];
  const jobs = [{ job_name: 'pods', honor_labels: true, http_sd_configs: discovery }];
  const config = { global: { scrape_interval: interval, scrape_timeout: interval }, scrape_configs: jobs };
  const file = join(folders.run, 'prometheus-slow.yml');
  fs.writeFileSync(file, JSON.stringify(config));
  processes.start('prometheus-slow', 'prometheus', [
    `--config.file=${file}`,
    `--storage.tsdb.path=${join(folders.data, 'prometheus-slow')}`,
    `--web.listen-address=127.0.0.1:${SLOW_PROMETHEUS_PORT}`,
    '--log.level=warn',
  ]);
  await processes.until('the slow Prometheus to be ready', isReady);
};

/** Waits for four scrapes of each pod, so that stable has the history that a real release would find. */
export const waitForSlowPrometheusSamples = async (
  context: SuiteContext,
  { namespace }: Pick<E2eShop, 'namespace'>,
): Promise<void> => {
  const query = encodeURIComponent(`min(count_over_time(http_requests_total{namespace="${namespace}"}[5m]))`);
  for (let tries = 0; tries < 10 * SLOW_SCRAPE_SECONDS; tries += 1) {
    const response: unknown = await (await fetch(`${SLOW_PROMETHEUS_URL}/api/v1/query?query=${query}`)).json();
    if (Number(getStringAtPath(response, 'data', 'result', 0, 'value', 1)) >= 4) return;
    await sleep(1000);
  }
  context.claims.claim('the slow Prometheus scrapes the pods', false, namespace);
};
