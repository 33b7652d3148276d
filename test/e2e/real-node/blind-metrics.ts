// Cases for software whose metrics can miss a failure: a gRPC service, a Redis worker and Caddy. Each is released with
// the files that `init` writes.
import fs from 'node:fs';
import { join } from 'node:path';
import { BIN } from '../stack/settings.ts';
import {
  expectAllServedByVersion,
  expectNoFailedSamples,
  expectReleaseOutcome,
  expectReportMatches,
  expectRolledBackByStep,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { followInitSteps, withInstalledCli } from './cli.ts';
import { renderManifestFile, runClusterKubectl } from './cluster.ts';
import type { PushedImages } from './images.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';
import { runKustomizeBuild } from './shapes.ts';

type FilesByName = Readonly<Record<string, string>>;

interface InitRelease {
  readonly deployment: string;
  /** The route that `init` must find. */
  readonly route: string;
  /** The flags of `init`. They only shorten the release. */
  readonly flags: string;
  readonly tag: string;
  /** The repository's files when `init` runs, and in the released commit. */
  readonly files?: { readonly before: FilesByName; readonly after: FilesByName };
}

const GRPC = { deployment: 'checkout', route: 'grpcroute/checkout', flags: '--interval 30s' } as const;
const WORKER = { deployment: 'checkout', route: 'replicas', flags: '--interval 60s' } as const;
const CADDY = { deployment: 'caddy', route: 'replicas', flags: '--interval 60s' } as const;

export const releaseAfterInit = (
  scene: CaseNamespace,
  { deployment, route, flags, tag, files }: InitRelease,
): Promise<ObservedRelease> =>
  withInstalledCli(scene, async (shell) => {
    // On a busy machine the client starts late, and `init` would find no metrics yet.
    await scene.samples(Date.now(), Date.now() + 5_000);
    for (const [name, text] of Object.entries(files?.before ?? {})) fs.writeFileSync(join(shell.folder, name), text);
    const startWorkflow = await followInitSteps(scene, shell, route, { deployment, flags });
    // A kustomization needs kubectl.
    const checkout = files === undefined ? {} : { files: files.after, environment: { PATH: BIN } };
    return scene.finish(tag, startWorkflow(`.github/workflows/release-${deployment}.yml`, tag, '', checkout));
  });

export const applyAndAwait = async (namespace: string, deployment: string, manifest: string): Promise<void> => {
  await runClusterKubectl(['-n', namespace, 'apply', '-f', '-'], manifest);
  await runClusterKubectl(['-n', namespace, 'rollout', 'status', `deployment/${deployment}`, '--timeout=5m']);
};

const expectServedAfterwardsBy = async (
  scene: CaseNamespace,
  { run }: ObservedRelease,
  version: string,
): Promise<void> =>
  expectAllServedByVersion(
    scene,
    `${version} does all the work afterwards`,
    await scene.samples(run.endedAt + 10_000, run.endedAt + 12_000),
    version,
  );

const getHeadline = ({ run }: ObservedRelease): string => run.summary.split('\n')[0] ?? '';

const runGoodCase = async (scene: CaseNamespace, setup: InitRelease): Promise<ObservedRelease> => {
  const release = await releaseAfterInit(scene, setup);
  expectReleaseOutcome(scene, release, 'promoted, completed');
  expectNoFailedSamples(scene, release);
  const headline = getHeadline(release);
  scene.claim('the headline has no warning', !headline.includes('⚠️'), headline);
  await expectServedAfterwardsBy(scene, release, setup.tag);
  return release;
};

const runBadCase = async (scene: CaseNamespace, setup: InitRelease): Promise<ObservedRelease> => {
  const release = await releaseAfterInit(scene, setup);
  expectRolledBackByStep(scene, release, 2, 'metric-failed');
  await expectServedAfterwardsBy(scene, release, 'v1');
  return release;
};

const GRPC_SETUP = {
  app: 'grpc',
  needsCliImage: true,
  deploy: (namespace, images) =>
    applyAndAwait(
      namespace,
      'checkout',
      renderManifestFile('grpc.yaml', { namespace, image: images.byTag('grpc', 'v1') }),
    ),
  clientCommand: ['./pricing', 'client'],
  loads: [{ rps: 15, clients: 3, timeoutMs: 2_000 }],
} as const satisfies Partial<RealNodeCase>;

const WORKER_SETUP = {
  app: 'redis-worker',
  otherImages: ['redis'],
  needsCliImage: true,
  deploy: async (namespace, images) => {
    await applyAndAwait(namespace, 'redis', renderManifestFile('redis.yaml', { image: images.byTag('redis', '7') }));
    const image = images.byTag('redis-worker', 'v1');
    await applyAndAwait(namespace, 'checkout', renderManifestFile('redis-worker.yaml', { image }));
  },
  clientCommand: ['python3', 'client.py'],
  loads: [{ rps: 10 }],
} as const satisfies Partial<RealNodeCase>;

/** The Caddyfile of the version `dead-upstream` proxies to a port on which nothing listens. */
const renderCaddyFiles = (namespace: string, images: PushedImages, version: string): FilesByName => {
  const upstreamPort = version === 'dead-upstream' ? 8082 : 8081;
  const values = { namespace, version, upstreamPort, image: images.byTag('caddy', '2') };
  const names = ['kustomization.yaml', 'objects.yaml', 'Caddyfile'];
  return Object.fromEntries(names.map((name) => [name, renderManifestFile(`caddy/${name}`, values)]));
};

const buildCaddyRelease = ({ namespace, images }: CaseNamespace, tag: string): InitRelease => ({
  ...CADDY,
  tag,
  files: { before: renderCaddyFiles(namespace, images, 'v1'), after: renderCaddyFiles(namespace, images, tag) },
});

const CADDY_SETUP = {
  app: 'caddy',
  needsCliImage: true,
  deploy: async (namespace, images) =>
    applyAndAwait(namespace, 'caddy', await runKustomizeBuild(renderCaddyFiles(namespace, images, 'v1'))),
  loads: [{ direct: true, keepAlive: false, rps: 15, payShare: 0.25 }],
} as const satisfies Partial<RealNodeCase>;

export const BLIND_METRICS_CASES: readonly RealNodeCase[] = [
  {
    name: 'grpc-good',
    title: 'grpc-go behind a GRPCRoute, with long-lived connections and streams',
    ...GRPC_SETUP,
    play: async (scene) => {
      await runGoodCase(scene, { ...GRPC, tag: 'v2' });
    },
  },
  {
    name: 'grpc-hang',
    title: "calls hang until the client's deadline",
    ...GRPC_SETUP,
    play: async (scene) => {
      const release = await runBadCase(scene, { ...GRPC, tag: 'hang' });
      expectReportMatches(scene, release, 'speaks of timeouts', /.*\btime(out|d out).*/i);
    },
  },
  {
    name: 'jobs-good',
    title: 'a Redis worker without a Service',
    ...WORKER_SETUP,
    play: async (scene) => {
      const release = await runGoodCase(scene, { ...WORKER, tag: 'v2' });
      expectReportMatches(scene, release, "uses the worker's own counter", /jobs_total/);
    },
  },
  {
    name: 'jobs-stall',
    title: 'each new worker pod stops for good after 60 jobs',
    ...WORKER_SETUP,
    play: async (scene) => {
      await runBadCase(scene, { ...WORKER, flags: '--no-data-timeout 1m', tag: 'stall' });
    },
  },
  {
    name: 'caddy-good',
    title: "a config change of Debian's Caddy, with `route: replicas`",
    ...CADDY_SETUP,
    play: async (scene) => {
      await runGoodCase(scene, buildCaddyRelease(scene, 'v2'));
    },
  },
  {
    name: 'caddy-upstream',
    title: "a quarter of the requests get a 502 that Caddy's duration counter omits",
    ...CADDY_SETUP,
    play: async (scene) => {
      const release = await runBadCase(scene, buildCaddyRelease(scene, 'dead-upstream'));
      expectReportMatches(scene, release, "quotes Caddy's error", /connection refused/);
    },
  },
];
