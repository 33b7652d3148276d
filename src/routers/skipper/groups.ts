import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical, type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';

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
export const groupsOf = (object: KubeObject): readonly Group[] =>
  listOf(fieldsOf(object['spec'])['rules']).flatMap((rule, index) => {
    const { host, http } = fieldsOf(rule);
    const byPath = new Map<string, Group['entries'][number][]>();
    for (const [at, value] of listOf(fieldsOf(http)['paths']).entries()) {
      const fields = fieldsOf(value);
      const service = textOf(fieldsOf(fieldsOf(fields['backend'])['service'])['name']);
      if (service === null) continue;
      const path = textOf(fields['path']) ?? '';
      const entries = byPath.get(path) ?? [];
      byPath.set(path, [...entries, { service, at: `/spec/rules/${index}/http/paths/${at}`, fields }]);
    }
    return [...byPath].map(([path, entries]) => {
      const names = entries.map(({ service }) => service);
      return {
        text: `spec.rules[${index}].http.paths[${path.slice(0, QUOTED_LIMIT)}]`,
        signature: canonical([host, path]),
        entries,
        twice: names.find((name, at) => names.indexOf(name) !== at) ?? null,
      };
    });
  });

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
