// Sets up the shop for whole releases, which use `helm`, `apply` or `followers`.
import { expect } from 'vitest';
import { getImageTag } from '../../sandbox/cluster/behaviour.ts';
import { type KubeObject, viewSpec, type WorkloadSpec } from '../../sandbox/cluster/objects.ts';
import { HELM_SECRET_PREFIX } from '../../sandbox/helm.ts';
import {
  installApplication,
  KEPT_ANNOTATIONS,
  MAIL_KEY,
  type ReleaseMethod,
  type WholeApp,
} from '../../sandbox/released-app.ts';
import type { ActionBundleOptions } from '../../sandbox/runner/index.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { inShop, type ReleaseRun, type Shop, STABLE_IMAGE, type StepInputs } from './shop.ts';

/** How the application is released. With `helm-route`, the chart also contains the route. */
export type WholeReleaseMode = ReleaseMethod | 'helm-route';
export const WHOLE_RELEASE_MODES: readonly WholeReleaseMode[] = ['apply', 'helm', 'helm-route', 'followers'];

export interface WholeReleaseShop extends Shop {
  readonly app: WholeApp;
  deploy(image: string, inputs?: StepInputs, run?: Partial<ActionBundleOptions>): Promise<ReleaseRun>;
  /** Returns the image tags of the web and worker Deployments, and the ConfigMap's version. */
  versions(): readonly string[];
}

export const getFirstContainerImage = (workload: KubeObject): string =>
  viewSpec<WorkloadSpec>(workload).template.spec.containers[0]?.image ?? '';

export const readSettingsVersion = ({ cluster }: Shop, name = 'settings'): string =>
  (cluster.get('v1', 'ConfigMap', 'shop', name)?.['data'] as { VERSION?: string } | undefined)?.VERSION ?? '';

const SECRET_VALUES = [MAIL_KEY, btoa(MAIL_KEY)];

/** Also puts the secret into a plain environment variable of the new version, as some charts do. */
const withPlainSecret: WholeApp['edit'] = (objects) =>
  objects.map((object) => {
    if (
      object.kind !== 'Deployment' ||
      object.metadata.name !== 'checkout' ||
      getFirstContainerImage(object) === STABLE_IMAGE
    )
      return object;
    return JSON.parse(
      JSON.stringify(object).replace('"envFrom"', `"env":[{"name":"TOKEN","value":"${MAIL_KEY}"}],"envFrom"`),
    );
  });

/**
 * Runs a test body against a whole application. Then asserts that no request was lost, and that the Secret's value is
 * in no output or ConfigMap.
 */
export const inWholeReleaseShop = (
  mode: WholeReleaseMode,
  body: (shop: WholeReleaseShop) => Promise<void>,
): Promise<void> =>
  inShop({ objects: [] }, async (shop) => {
    const objects = buildShopObjects();
    if (mode === 'helm') shop.cluster.apply(objects.slice(2));
    const app = installApplication(
      shop.cluster,
      mode === 'helm-route' ? 'helm' : mode,
      mode === 'helm' ? objects.slice(0, 2) : objects,
    );
    app.edit = withPlainSecret;
    const visibleTexts: string[] = [];
    const deploy: WholeReleaseShop['deploy'] = async (image, inputs = {}, run = {}) => {
      const release = await shop.release(
        { ...app.inputs(image), ...inputs },
        { ...app.run, timeoutMs: 600_000, ...run },
      );
      visibleTexts.push(release.everything);
      return release;
    };
    const versions = (): readonly string[] => [
      ...['checkout', 'worker'].map((name) => getImageTag(getFirstContainerImage(shop.object('Deployment', name)))),
      readSettingsVersion(shop),
    ];
    try {
      await shop.ready('shop', 'checkout');
      await shop.until('the gateway', () => shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 3);
      shop.traffic.start({ rps: 20, target: 'httproute/checkout' });
      await shop.measured();
      await body({ ...shop, app, deploy, versions });
    } finally {
      app.close();
    }
    const configMapWrites = shop.cluster.writes().filter(({ resource }) => resource === 'configmaps');
    const texts = [...visibleTexts, JSON.stringify(configMapWrites)];
    expect(SECRET_VALUES.filter((secret) => texts.some((text) => text.includes(secret)))).toEqual([]);
    expect(shop.traffic.report().lostBy).toEqual({});
  })();

/** Asserts that the release left nothing behind. `secrets` names the application's own Secrets, which must remain. */
export const expectWholeReleaseCleanedUp = (shop: Shop, secrets: readonly string[] = ['mail']): void => {
  const leftovers = shop
    .listLeftovers()
    .filter((text) => !/(^| on )(Pod|ReplicaSet) /.test(text) && !KEPT_ANNOTATIONS.some((key) => text.startsWith(key)));
  expect(leftovers).toEqual([]);
  const names = shop.cluster.list('v1', 'Secret', 'shop').map(({ metadata }) => metadata.name);
  const appSecrets = names.filter((name) => !name.startsWith(HELM_SECRET_PREFIX) && !/^\w+-rollback-/.test(name));
  expect(appSecrets.toSorted()).toEqual(secrets);
};
