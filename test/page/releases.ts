import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ActionInputs, BUNDLE } from '../e2e/harness/action.ts';
import { type KubeObject, type PodTemplate, viewSpec } from '../sandbox/cluster/objects.ts';
import { buildPushEvent } from '../sandbox/github/events.ts';
import { type Sandbox, startSandbox } from '../sandbox/index.ts';
import { buildShopObjects, ERRORS_METRIC } from '../sandbox/shop.ts';

const APPS = [
  { namespace: 'shop', name: 'checkout', sha: 'f3a91c2b'.repeat(5), message: 'Remember the address of guests' },
  { namespace: 'shop', name: 'cart', sha: '7d4e5f60'.repeat(5), message: 'Keep carts in the new cache' },
  { namespace: 'search', name: 'indexer', sha: '293a4b5c'.repeat(5), message: 'Index by language' },
] as const;

const buildImageRef = (name: string, version: string): string => `registry.example/${name}:${version}`;

type Cluster = Sandbox & { readonly name: string };

const startNamedSandbox = async (name: string): Promise<Cluster> => {
  const sandbox = await startSandbox({ namespaces: ['shop', 'search'], github: { commits: APPS } });
  const gateway = sandbox.cluster.get('gateway.networking.k8s.io/v1', 'Gateway', 'shop', 'web');
  sandbox.cluster.apply([{ ...gateway, metadata: { name: 'web', namespace: 'search' } }]);
  sandbox.cluster.apply(APPS.flatMap((app) => buildShopObjects({ ...app, image: buildImageRef(app.name, '1.4.1') })));
  for (const app of APPS) await sandbox.ready(app.namespace, app.name);
  return { ...sandbox, name };
};

/** Makes a version fail through an annotation, because a tag such as `bad` would appear in the manual's picture. */
const writeFailingManifest = (workspace: string, app: (typeof APPS)[number]): string => {
  const objects = buildShopObjects({ ...app, image: buildImageRef(app.name, '1.5.0') }) as KubeObject[];
  for (const deployment of objects.filter(({ kind }) => kind === 'Deployment')) {
    const { template } = viewSpec<{ template: PodTemplate }>(deployment);
    Object.assign(template, { metadata: { ...template.metadata, annotations: { 'farm/error-rate': '0.5' } } });
    writeFileSync(join(workspace, 'failing.json'), JSON.stringify(deployment));
  }
  return 'failing.json';
};

/**
 * Runs releases with the bundle in three sandboxes, and then `status` in each. Returns the path of the resulting status
 * page.
 */
export const writeExampleStatusPage = async (workspace: string): Promise<string> => {
  const [eu, us, ap] = await Promise.all([
    startNamedSandbox('eu-west'),
    startNamedSandbox('us-east'),
    startNamedSandbox('ap-south'),
  ]);
  const runStep = async (cluster: Cluster, sha: string, status: string, stepInputs: ActionInputs): Promise<void> => {
    const inputs = { ...stepInputs, 'cluster-name': cluster.name, clusters: 'eu-west\nus-east, ap-south' };
    const run = await cluster.run({
      bundle: BUNDLE,
      inputs,
      github: eu.github,
      event: buildPushEvent(sha),
      workspace,
      skipPost: true,
    });
    if (run.outputs['status'] !== status) throw new Error(`a step did not end as ${status}:\n${run.stdout}`);
  };
  const runRelease = (
    cluster: Cluster,
    { name, namespace, sha }: (typeof APPS)[number],
    status: string,
    extraInputs: ActionInputs = {},
  ): Promise<void> => {
    const quickInputs = { weights: '5, 20, 50', interval: '1s', drain: '1s' };
    return runStep(cluster, sha, status, {
      ...quickInputs,
      deployment: name,
      namespace,
      image: buildImageRef(name, '1.4.2'),
      ...extraInputs,
    });
  };
  try {
    const [checkout, cart, indexer] = APPS;
    eu.traffic.start({ rps: 100, target: 'httproute/cart' });
    await eu.measured();
    const badInputs = {
      image: buildImageRef('cart', '1.5.0'),
      manifest: writeFailingManifest(workspace, cart),
      interval: '30s',
      prometheus: eu.prometheus.url,
      metrics: ERRORS_METRIC,
    };
    await Promise.all([
      runRelease(eu, checkout, 'promoted'),
      runRelease(us, checkout, 'paused', { until: '50' }),
      runRelease(ap, checkout, 'paused', { until: '20' }),
      runRelease(eu, cart, 'rolled-back', badInputs),
      ...[eu, us, ap].map((cluster) => runRelease(cluster, indexer, 'promoted')),
    ]);
    for (const cluster of [eu, us, ap])
      await runStep(cluster, checkout.sha, 'accepted', { command: 'status', namespace: '*', page: 'site' });
    return join(workspace, 'site/index.html');
  } finally {
    await Promise.all([eu, us, ap].map((cluster) => cluster.stop()));
  }
};
