// Draws the values of one release of the chart in this folder.
import { createWordSeededRandom } from '../../../stack/random.ts';

export interface ChartValues extends Readonly<Record<string, unknown>> {
  /** The Deployments that get a canary. The route of `api` is in the chart, and that of `web` is not. */
  readonly services: readonly string[];
}

export const drawChartValues = (seed: string, tag: string, services: readonly string[]): ChartValues => {
  const random = createWordSeededRandom(seed, tag);
  const pickOne = <Item>(...items: readonly Item[]): Item | undefined => items[Math.floor(random() * items.length)];
  const pickSome = <Item>(...items: readonly Item[]): Item[] => items.filter(() => random() < 0.6);
  const drawMap = (...keys: readonly string[]): Record<string, string | undefined> =>
    Object.fromEntries(pickSome(...keys).map((key) => [key, pickOne('one', 'two')]));
  const drawWorkload = (): object => ({
    labels: drawMap('team', 'tier'),
    revisionHistoryLimit: pickOne(null, 5),
    tolerations: pickSome('spot', 'gpu').map((key) => ({ key, operator: 'Exists' })),
    ports: [{ name: 'http', containerPort: 8080 }, ...pickSome({ name: 'debug', containerPort: 6060 })],
    env: Object.entries(drawMap('MODE', 'REGION', 'SKIP_AUTH')).map(([name, value]) => ({ name, value })),
    requests: Object.fromEntries(pickSome(['cpu', '0.01'], ['memory', '16Mi'])),
  });
  const drawHook = (name: string): object => ({
    name,
    events: pickOne('pre-upgrade', 'post-upgrade', 'pre-upgrade,post-upgrade'),
    weight: pickOne(-1, 2, 10),
    policy: pickOne('before-hook-creation', 'before-hook-creation,hook-succeeded'),
  });
  return {
    tag,
    services,
    workloads: Object.fromEntries([...services, ...pickSome('worker')].map((name) => [name, drawWorkload()])),
    configMaps: Object.fromEntries(['settings', ...pickSome('flags')].map((name) => [name, drawMap('SIZE', 'COLOUR')])),
    keys: { MAIL: 'made-up', ...drawMap('PAYMENT', 'SEARCH') },
    cacheSelector: { app: 'cache', ...drawMap('shard', 'zone') },
    hooks: pickSome('backup', 'migrate').map(drawHook),
    readableResources: ['pods', ...pickSome('configmaps', 'services')],
  };
};
