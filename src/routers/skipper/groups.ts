import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical, type Fields } from '../../util/shape.ts';
import { pathsOf } from '../base/ingress.ts';

/** One path of a rule, with every backend that is written for it. */
export interface Group {
  /** `spec.rules[0].http.paths[/]` */
  readonly text: string;
  readonly signature: string;
  readonly entries: readonly { readonly service: string; readonly at: string; readonly fields: Fields }[];
  /** A Service that is there more than once: only one of them would get its weight. */
  readonly twice: string | null;
}

const QUOTED_LIMIT = 100;

/**
 * Paths of the same text in one rule are a split, whatever their types are.
 * https://github.com/zalando/skipper/blob/master/dataclients/kubernetes/ingressv1.go (computeBackendWeightsV1)
 */
export const groupsOf = (object: KubeObject): readonly Group[] => {
  const groups = new Map<string, Omit<Group, 'twice'>>();
  for (const { rule, host, service, at, fields } of pathsOf(object)) {
    if (service === undefined) continue;
    const { path = '' } = fields;
    const entries = [...(groups.get(`${rule} ${path}`)?.entries ?? []), { service, at, fields }];
    const text = `spec.rules[${rule}].http.paths[${path.slice(0, QUOTED_LIMIT)}]`;
    groups.set(`${rule} ${path}`, { text, signature: canonical([host, path]), entries });
  }
  return [...groups.values()].map((group) => {
    const names = group.entries.map(({ service }) => service);
    return { ...group, twice: names.find((name, at) => names.indexOf(name) !== at) ?? null };
  });
};

/** Stable, the canary and each Service that shares a path with stable, or with one that does: one weight counts for all. */
export const sharing = (groups: readonly Group[], stable: string, canary: string | null): ReadonlySet<string> => {
  const found = new Set([stable, ...(canary === null ? [] : [canary])]);
  for (let before = 0; before < found.size; ) {
    before = found.size;
    for (const { entries } of groups)
      if (entries.some(({ service }) => found.has(service))) for (const { service } of entries) found.add(service);
  }
  return found;
};
