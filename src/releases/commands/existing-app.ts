// Tells a first release from a misspelt or renamed Deployment, which would turn `until: verdict` off for good.

import { downgradeAllowedErrors } from '../../base/findings/allow.ts';
import { createFinding, type Finding } from '../../base/findings/finding.ts';
import { isSameKind } from '../../base/kube/identity.ts';
import { getImageRepository } from '../../base/kube/image-name.ts';
import { listRequestedImages } from '../../base/kube/manifest.ts';
import { DEPLOYMENT, type KubeObject, NAMESPACE } from '../../base/kube/objects.ts';
import { createListRef } from '../../base/kube/refs.ts';
import { getAppImage } from '../../base/kube/workloads.ts';
import type { CallResult } from '../../base/ports/cluster.ts';
import { findClosestName } from '../../base/util/name-suggestions.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import type { ReleaseInput } from './release-input.ts';

/** Lists the Deployments of the cluster. Without that permission, it covers this namespace and the most similar one. */
const listVisibleDeployments = async (
  { cluster, cancelSignal }: ReleaseInput,
  namespace: string,
): Promise<CallResult<readonly KubeObject[]>> => {
  const list = (name: string) => cluster.list(createListRef(DEPLOYMENT, name), cancelSignal);
  const all = await list('');
  if (all.kind !== 'forbidden') return all;
  const own = await list(namespace);
  const namespaces = await cluster.list(createListRef(NAMESPACE, ''), cancelSignal);
  const names =
    namespaces.kind === 'ok' ? namespaces.value.map(({ metadata }) => metadata.name) : [cluster.defaultNamespace];
  const similar = findClosestName(
    namespace,
    names.filter((name) => name !== namespace),
  );
  const others = similar === null ? null : await list(similar);
  return own.kind === 'ok' && others?.kind === 'ok' ? { ...own, value: [...own.value, ...others.value] } : own;
};

interface MissingDeployment {
  readonly namespace: string;
  readonly name: string;
  readonly repositories: readonly string[];
}

/** In an unrelated namespace, both the name and the image must match, because many teams have a `web` or an nginx. */
const describeResemblance = (
  { namespace, name, repositories }: MissingDeployment,
  other: KubeObject,
): string | null => {
  const { namespace: otherNamespace = '', name: otherName } = other.metadata;
  const isNearby = namespace === 'default' || findClosestName(namespace, [otherNamespace]) !== null;
  const hasSimilarName = findClosestName(name, [otherName]) !== null;
  const hasSameImage = repositories.includes(getImageRepository(getAppImage(other)));
  if (!(isNearby ? hasSimilarName || hasSameImage : hasSimilarName && hasSameImage)) return null;
  return `Deployment ${otherNamespace}/${otherName} ${hasSameImage ? 'runs the same image repository' : 'does'}`;
};

/** Returns an error for each of these new Deployments whose app the cluster already has. */
export const checkAppsAreNew = async (
  input: ReleaseInput,
  namespace: string,
  names: readonly string[],
): Promise<readonly Finding[]> => {
  const { spec, files, cluster } = input;
  if (names.length === 0) return [];
  const visible = await listVisibleDeployments(input, namespace);
  if (visible.kind !== 'ok') return [toApiErrorFinding(visible, 'deployments', cluster.server)];
  const source = await files.loadSource(namespace);
  const released = (source.ok ? source.value.objects : []).filter((object) => isSameKind(object, DEPLOYMENT));
  const findReleased = (name: string): KubeObject | undefined =>
    released.find(({ metadata }) => metadata.name === name);
  // A new service may share its image with another one of the same files.
  const others = visible.value.filter(
    ({ metadata }) => metadata.namespace !== namespace || findReleased(metadata.name) === undefined,
  );

  others.sort((a, b) => Number(b.metadata.namespace === namespace) - Number(a.metadata.namespace === namespace));
  const findings: Finding[] = [];
  for (const name of names) {
    if (visible.value.some(({ metadata }) => metadata.namespace === namespace && metadata.name === name)) continue;
    const manifest = findReleased(name) ?? (spec.manifest?.deployment as KubeObject | undefined);
    const repositories = (manifest === undefined ? listRequestedImages(spec) : [getAppImage(manifest)]).map(
      getImageRepository,
    );
    let [evidence] = others.flatMap((other) => describeResemblance({ namespace, name, repositories }, other) ?? []);
    if (evidence === undefined && (await input.listPastReleases?.(namespace, name))?.length)
      evidence = 'its release history does';
    if (evidence === undefined) continue;
    const where = `Deployment ${namespace}/${name}`;
    const advice = 'Correct `deployment` or `namespace`, or no release gets a canary. A new app can ignore this.';
    findings.push(
      createFinding('not-a-first-release', {
        where,
        message: `${where} does not exist, but ${evidence}.`,
        advice,
        allow: `Deployment/${name}`,
      }),
    );
  }
  return downgradeAllowedErrors(findings, spec.clusterOptions.allow);
};
