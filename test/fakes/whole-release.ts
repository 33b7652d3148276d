import type { Clock } from '../../src/base/ports/clock.ts';
import type { Cluster } from '../../src/base/ports/cluster.ts';
import type { Program, ProgramResult, Tools } from '../../src/base/ports/whole-release.ts';
import { createSecretMasker } from '../../src/config/secrets/masker.ts';
import { createWholeRelease, type WholeRelease } from '../../src/releases/whole-release/run/session.ts';

/**
 * Mocks the runner's programs, whose results come from `respond`. Every path is an empty file, and no folder has
 * manifests.
 */
export const createFakeTools = (respond: (program: Program, args: readonly string[]) => ProgramResult): Tools => {
  const run: Tools['run'] = async (program, args) => respond(program, args);
  return {
    env: {},
    nodePath: 'node',
    run,
    withFolder: (use) =>
      use({
        path: '/folder',
        run,
        writeFile: (name) => `/folder/${name}`,
        writeSecret: () => '/dev/fd/3',
        readFile: () => null,
      }),
    readPath: () => ({ kind: 'file', content: new Uint8Array() }),
    loadManifests: () => ({ kind: 'refused', why: 'does not exist' }),
  };
};

/** Creates the `Application` of a job without `helm`, `apply` or `followers`. */
export const createEmptyApplication = (cluster: Cluster, clock: Clock): WholeRelease =>
  createWholeRelease({
    routers: [],
    cluster,
    clock,
    spec: undefined,
    secrets: createSecretMasker(),
    contextName: null,
    writeToJobLog: () => undefined,
    tools: createFakeTools(() => ({ kind: 'not-installed' })),
  });
