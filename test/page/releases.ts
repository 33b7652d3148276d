import { join } from 'node:path';
import { BUNDLE, type Inputs } from '../e2e/harness/action.ts';
import { pushEvent } from '../sandbox/github/events.ts';
import { type Sandbox, startSandbox } from '../sandbox/index.ts';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';

const APPS = [
  { namespace: 'shop', name: 'checkout', sha: 'f3a91c2b'.repeat(5), message: 'Remember the address of guests' },
  { namespace: 'shop', name: 'cart', sha: '7d4e5f60'.repeat(5), message: 'Keep carts in the new cache' },
  { namespace: 'search', name: 'indexer', sha: '293a4b5c'.repeat(5), message: 'Index by language' },
] as const;

const imageOf = (name: string, version: string): string => `registry.example/${name}:${version}`;

type Cluster = Sandbox & { readonly name: string };

const startCluster = async (name: string): Promise<Cluster> => {
  const sandbox = await startSandbox({ namespaces: ['shop', 'search'], github: { commits: APPS } });
  const gateway = sandbox.cluster.get('gateway.networking.k8s.io/v1', 'Gateway', 'shop', 'web');
  sandbox.cluster.apply([{ ...gateway, metadata: { name: 'web', namespace: 'search' } }]);
  sandbox.cluster.apply(APPS.flatMap((app) => shopObjects({ ...app, image: imageOf(app.name, '1.4.1') })));
  for (const app of APPS) await sandbox.ready(app.namespace, app.name);
  return { ...sandbox, name };
};

/** Releases in three sandboxes by the bundle, and then its `status` in each. The path of the page that this leaves. */
export const writeExample = async (workspace: string): Promise<string> => {
  const [eu, us, ap] = await Promise.all([startCluster('eu-west'), startCluster('us-east'), startCluster('ap-south')]);
  const step = async (cluster: Cluster, sha: string, status: string, given: Inputs): Promise<void> => {
    const inputs = { ...given, 'cluster-name': cluster.name, clusters: 'eu-west\nus-east, ap-south' };
    const run = await cluster.run({
      bundle: BUNDLE,
      inputs,
      github: eu.github,
      event: pushEvent(sha),
      workspace,
      skipPost: true,
    });
    if (run.outputs['status'] !== status) throw new Error(`a step did not end as ${status}:\n${run.stdout}`);
  };
  const release = (
    cluster: Cluster,
    { name, namespace, sha }: (typeof APPS)[number],
    status: string,
    more: Inputs = {},
  ): Promise<void> => {
    const quick = { weights: '5, 20, 50', interval: '1s', drain: '1s' };
    return step(cluster, sha, status, {
      ...quick,
      deployment: name,
      namespace,
      image: imageOf(name, '1.4.2'),
      ...more,
    });
  };
  try {
    const [checkout, cart, indexer] = APPS;
    eu.traffic.start({ rps: 100, target: 'httproute/cart' });
    await eu.measured();
    const bad = {
      image: imageOf('cart', '1.5.0-bad'),
      interval: '30s',
      prometheus: eu.prometheus.url,
      metrics: ERRORS_METRIC,
    };
    await Promise.all([
      release(eu, checkout, 'promoted'),
      release(us, checkout, 'paused', { until: '50' }),
      release(ap, checkout, 'paused', { until: '20' }),
      release(eu, cart, 'rolled-back', bad),
      ...[eu, us, ap].map((cluster) => release(cluster, indexer, 'promoted')),
    ]);
    for (const cluster of [eu, us, ap])
      await step(cluster, checkout.sha, 'accepted', { command: 'status', namespace: '*', page: 'site' });
    return join(workspace, 'site/index.html');
  } finally {
    await Promise.all([eu, us, ap].map((cluster) => cluster.stop()));
  }
};
