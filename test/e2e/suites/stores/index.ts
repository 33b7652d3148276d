import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { E2eSuite } from '../../harness/suite.ts';
import { createProcessSupervisor } from '../../stack/processes.ts';
import { PROVIDER_STARTERS } from './programs.ts';
import type { RealMetricsProvider } from './real.ts';
import { runProviderReleases } from './releases.ts';
import { runProviderConformance } from './shapes.ts';

/** `--only` accepts the names of metrics providers, and `shapes` to skip the releases. */
export const storesSuite: E2eSuite = {
  name: 'stores',
  title:
    'analysis with VictoriaMetrics, Graphite, InfluxDB, moto or OpenSearch promotes a good release and rolls back bad ones',
  runsAlone: true,
  components: ['stores'],
  run: async (context) => {
    const { only, claims } = context;
    const selectedProviders = Object.entries(PROVIDER_STARTERS).filter(([name]) => only.includes(name));
    const folder = fs.mkdtempSync(join(tmpdir(), 'canary-stores-'));
    const processes = createProcessSupervisor(folder);
    const runningProviders: RealMetricsProvider[] = [];
    try {
      for (const [name, start] of selectedProviders.length > 0 ? selectedProviders : Object.entries(PROVIDER_STARTERS))
        runningProviders.push(await start(processes, fs.mkdtempSync(join(folder, name))));
      for (const provider of runningProviders.filter(({ name }) => name !== 'victoriametrics'))
        await runProviderConformance(provider, claims.claim);
      if (!only.includes('shapes'))
        await Promise.all(runningProviders.map((provider) => runProviderReleases(context, provider)));
    } finally {
      await Promise.all([processes.stop(), ...runningProviders.map((provider) => provider.stop?.())]);
      fs.rmSync(folder, { recursive: true });
    }
  },
};
