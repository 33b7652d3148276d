import type { KubeObject } from '../../kube/objects/objects.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import type { Role, Sides } from '../base/weighted/dialect.ts';
import { roleOf } from '../base/weighted/entries.ts';

export const backendsOf = (object: KubeObject): readonly Fields[] =>
  listOf(fieldsOf(object['spec'])['backends']).map(fieldsOf);

/** That of the preview: it leads to stable while the preview is closed. */
export const previewOf = (name: string): string => `${name}-preview`;

/** The names of those of this Service; none where there is no preview. */
export const previewNames = (
  object: KubeObject,
  { preview, service }: Pick<Sides, 'preview' | 'service'>,
): ReadonlySet<string> => {
  const all = preview === undefined ? [] : backendsOf(object);
  const known = new Set(all.map(({ name }) => name));
  const stable = all.filter(({ serviceName }) => service !== null && serviceName === service);
  return new Set(stable.map(({ name }) => previewOf(textOf(name) ?? '')).filter((name) => known.has(name)));
};

/** Whether a route leads to the preview, open or closed. */
export const isPreviewRoute = (route: unknown, previews: ReadonlySet<string>): boolean =>
  listOf(fieldsOf(route)['backends']).some((entry) => previews.has(textOf(fieldsOf(entry)['backendName']) ?? ''));

/** Routes name backends that the group defines; the canary's is a copy of stable's. */
export const canaryOf = (name: string): string => `${name}-canary`;

export interface Definition {
  readonly name: string;
  readonly at: string;
  readonly role: Role;
  readonly fields: Fields;
}

export const definitionsOf = (object: KubeObject, sides: Sides): readonly Definition[] => {
  const namespace = object.metadata.namespace ?? sides.namespace;
  const previews = previewNames(object, sides);
  return backendsOf(object).flatMap((fields, index) => {
    const name = textOf(fields['name']);
    if (name === null || previews.has(name)) return [];
    const isService = ['service', '', null].includes(textOf(fields['type']));
    const service = textOf(fields['serviceName']);
    const role = roleOf(isService && service !== null ? { name: service, namespace } : null, sides);
    return [{ name, at: `/spec/backends/${index}`, role, fields }];
  });
};
