import { asRecord, isRecord, type UnknownRecord } from '../util/shape.ts';
import type { KubeObject } from './objects.ts';

/** The field manager name that Canary Rollout sends with its writes. */
export const OWN_FIELD_MANAGER = 'canary-rollout';
export const WATCHDOG_FIELD_MANAGER = 'canary-rollout-watchdog';

/** Distinguishes an object that Canary Rollout wrote from one that another tool created from the same manifest. */
export const hasCanaryRolloutFieldManager = ({ metadata: { managedFields = [] } }: KubeObject): boolean =>
  managedFields.some(({ manager }) => manager === OWN_FIELD_MANAGER);

/** Maps well-known field manager names to the product names of their tools. */
const TOOLS_BY_FIELD_MANAGER: readonly (readonly [pattern: RegExp, tool: string])[] = [
  [/^argocd-/, 'Argo CD'],
  [/^(kustomize-controller|helm-controller|flux)$/, 'Flux'],
  [/^kubectl(-|$)/, 'kubectl'],
  [/^helm$/i, 'Helm'],
  [/^(rancher|fleetagent|fleet-agent)$/, 'Rancher'],
  [/^(terraform|hashicorp)/i, 'Terraform'],
  [/^pulumi-/, 'Pulumi'],
  [/^flagger$/, 'Flagger'],
  [/^rollouts-controller$/, 'Argo Rollouts'],
];

const MAX_TOOL_NAME_LENGTH = 60;

/**
 * Returns the name of the tool behind a field manager. An unknown manager name is untrusted text, so it is cut to one
 * short line.
 */
export const describeFieldManager = (manager: string): string => {
  const tool = TOOLS_BY_FIELD_MANAGER.find(([pattern]) => pattern.test(manager))?.[1];
  const name = manager.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, ' ').trim();
  return tool ?? (name.length <= MAX_TOOL_NAME_LENGTH ? name : `${name.slice(0, MAX_TOOL_NAME_LENGTH - 1)}…`);
};

/**
 * A path into the `fieldsV1` of `managedFields`, with segments such as `f:spec`, `f:containers` and `k:{"name":"app"}`.
 */
export type FieldPath = readonly string[];

/**
 * Converts `spec.rules[0].backendRefs[].weight` to `f:spec`, `f:rules`. The path stops at the first list, because
 * `managedFields` does not descend into atomic lists.
 */
export const toManagedFieldPath = (field: string): FieldPath =>
  (field.split('[')[0] ?? '').split('.').map((name) => `f:${name}`);

/**
 * In `managedFields`, an empty set means that the manager owns the whole field:
 * https://kubernetes.io/docs/reference/using-api/server-side-apply/#field-management
 */
const ownsFieldPath = (fields: UnknownRecord, path: FieldPath): boolean => {
  const [first, ...rest] = path;
  if (first === undefined) return true;
  const childFields = fields[first];
  if (!isRecord(childFields)) return false;
  // Each annotation and label has an owner of its own. Applying `annotations: {}` owns none of them.
  const isGranularMap = first === 'f:annotations' || first === 'f:labels';
  return (Object.keys(childFields).length === 0 && !isGranularMap) || ownsFieldPath(childFields, rest);
};

export interface FieldWriter {
  /** The field manager's name as it appears in the object. This is untrusted text. */
  readonly manager: string;
  /** The time of the manager's last write in epoch milliseconds, with a precision of one second. 0 if unknown. */
  readonly at: number;
}

export interface FieldManagerEntry extends FieldWriter {
  readonly owns: (path: FieldPath) => boolean;
}

/** Lists an object's field managers, each with a function that tests whether it currently owns a field. */
export const listFieldManagers = (object: KubeObject): readonly FieldManagerEntry[] =>
  (object.metadata.managedFields ?? []).map(({ manager = '', time = '', fieldsV1 }) => ({
    manager,
    at: Date.parse(time) || 0,
    owns: (path) => ownsFieldPath(asRecord(fieldsV1), path),
  }));
