import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Suite } from '../../harness/suite.ts';
import { superviseIn } from '../../stack/processes.ts';
import { PROGRAMS } from './programs.ts';
import type { Real } from './real.ts';
import { tryReleases } from './releases.ts';
import { tryShapes } from './shapes.ts';

/** `--only` accepts the names of metrics providers, and `shapes` to skip the releases. */
export const stores: Suite = {
  name: 'stores',
  title: 'VictoriaMetrics, Graphite, InfluxDB, moto and OpenSearch judge a good release and two bad ones',
  alone: true,
  components: ['stores'],
  run: async (context) => {
    const { only, claims } = context;
    const selectedProviders = Object.entries(PROGRAMS).filter(([name]) => only.includes(name));
    const folder = fs.mkdtempSync(join(tmpdir(), 'canary-stores-'));
    const processes = superviseIn(folder);
    const runningProviders: Real[] = [];
    try {
      for (const [name, start] of selectedProviders.length > 0 ? selectedProviders : Object.entries(PROGRAMS))
        runningProviders.push(await start(processes, fs.mkdtempSync(join(folder, name))));
      for (const provider of runningProviders.filter(({ name }) => name !== 'victoriametrics'))
        await tryShapes(provider, claims.claim);
      if (!only.includes('shapes'))
        await Promise.all(runningProviders.map((provider) => tryReleases(context, provider)));
    } finally {
      await Promise.all([processes.stop(), ...runningProviders.map((provider) => provider.stop?.())]);
      fs.rmSync(folder, { recursive: true });
    }
  },
};
