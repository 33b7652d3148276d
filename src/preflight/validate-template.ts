import type { Finding } from '../findings/finding.ts';
import type { Permission } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { podStartWarnings } from '../rules/cluster/manifest-pods.ts';
import type { Json } from '../util/units.ts';
import { checkOthers } from './other-resources.ts';
import { checkReferences } from './validate-references.ts';

export interface TemplateInput {
  readonly cluster: Cluster;
  readonly spec: Pick<Spec, 'manifest'>;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

/** What a whole pod template needs beside it, and, of a manifest, what else is in it. */
export const checkTemplate = async (
  { cluster, spec: { manifest }, namespace, signal }: TemplateInput,
  template: Json,
): Promise<readonly Finding[]> => {
  const [references, others] = await Promise.all([
    checkReferences(cluster, { namespace, template, manifest }, signal),
    manifest === null ? [] : checkOthers(cluster, namespace, manifest, signal),
  ]);
  return [...(manifest === null ? [] : podStartWarnings(manifest)), ...references, ...others];
};

/** For the Role of whoever releases whole templates: `optional`, because what cannot be read is reported. */
export const REFERENCE_PERMISSIONS: readonly Permission[] = [
  {
    group: '',
    resource: 'secrets',
    verbs: [],
    optional: ['get'],
    why: 'see that the Secrets of a manifest exist, by name only',
  },
];
