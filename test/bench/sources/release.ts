import { join } from 'node:path';
import { type Sandbox, startSandbox } from '../../sandbox/index.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { AWS_KEYS } from '../../sandbox/stores/usages.ts';
import type { StartedBenchProvider } from './providers.ts';

const ROOT = join(import.meta.dirname, '../../..');
export const PROVIDER_BENCH_RPS = 20;
export const PROVIDER_BENCH_PLAN = { weights: '20, 30', interval: '120s' } as const;

export interface ProviderReleaseResult {
  /** The release's status and reason code, separated by a space. */
  readonly end: string;
  readonly minutes: number;
  readonly requests: number;
  /** The number of failed requests to the new version, counted on the client side. */
  readonly harmed: number;
}

/**
 * Runs one release whose version fails this percentage of requests. Each seed starts at a different offset within the
 * provider's time bucket.
 */
export const runProviderBenchRelease = async (
  open: (sandbox: Sandbox) => Promise<StartedBenchProvider>,
  failurePercent: number,
  seed: number,
): Promise<ProviderReleaseResult> => {
  const sandbox = await startSandbox({ seed, prometheus: { scrapeIntervalMs: 2_000_000_000 } });
  sandbox.cluster.apply(
    buildShopObjects({ templateAnnotations: { 'prometheus.io/scrape': 'true', 'prometheus.io/port': '8080' } }),
  );
  await sandbox.until('the gateway', () => sandbox.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 3);
  sandbox.traffic.start({ rps: PROVIDER_BENCH_RPS, target: 'httproute/checkout' });
  const source = await open(sandbox);
  await new Promise((resolve) => setTimeout(resolve, source.pastMs + ((seed * 23_000) % 60_000)));
  const [startedAt, version] = [Date.now(), failurePercent === 0 ? '2.0.0' : `2.0.0-bad${failurePercent}`];
  const quietInputs = { comment: 'false', 'commit-status': 'false', drain: '1s' };
  const { outputs } = await sandbox.run({
    bundle: join(ROOT, 'dist/index.js'),
    actionFile: join(ROOT, 'action.yml'),
    skipPost: true,
    env: AWS_KEYS,
    inputs: {
      deployment: 'checkout',
      route: 'httproute/checkout',
      image: `registry.example/checkout:${version}`,
      ...PROVIDER_BENCH_PLAN,
      ...quietInputs,
      ...source.inputs,
    },
    timeoutMs: 3_600_000,
  });
  const result = {
    end: `${outputs['status']} ${outputs['reason-code']}`,
    minutes: (Date.now() - startedAt) / 60_000,
    requests: source.asked().length,
    harmed: sandbox.traffic.report().versions[version]?.failures ?? 0,
  };
  await source.stop();
  await sandbox.close();
  return result;
};
