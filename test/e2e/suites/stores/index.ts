import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Suite } from '../../harness/suite.ts';
import { superviseIn } from '../../stack/processes.ts';
import { PROGRAMS } from './programs.ts';
import type { Real } from './real.ts';
import { tryReleases } from './releases.ts';
import { tryShapes } from './shapes.ts';

/** `--only` takes the names of stores, and `shapes` for no releases. */
export const stores: Suite = {
  name: 'stores',
  title: 'VictoriaMetrics, Graphite, InfluxDB, moto and OpenSearch judge a good release and two bad ones',
  alone: true,
  components: ['stores'],
  run: async (context) => {
    const { only, claims } = context;
    const named = Object.entries(PROGRAMS).filter(([name]) => only.includes(name));
    const folder = fs.mkdtempSync(join(tmpdir(), 'canary-stores-'));
    const processes = superviseIn(folder);
    const running: Real[] = [];
    try {
      for (const [name, start] of named.length > 0 ? named : Object.entries(PROGRAMS))
        running.push(await start(processes, fs.mkdtempSync(join(folder, name))));
      for (const real of running.filter(({ name }) => name !== 'victoriametrics')) await tryShapes(real, claims.claim);
      if (!only.includes('shapes')) await Promise.all(running.map((real) => tryReleases(context, real)));
    } finally {
      await Promise.all([processes.stop(), ...running.map((real) => real.stop?.())]);
      fs.rmSync(folder, { recursive: true });
    }
  },
};
