import type { Operation } from '../../../kube/objects/json-patch.ts';
import type { Made } from '../../../kube/objects/managed.ts';
import type { KubeObject, ObjectRef } from '../../../kube/objects/objects.ts';
import type { PreviewCapability } from '../../../ports/traffic-router.ts';
import type { Cohort, Verification } from '../../../rollout/model/traffic.ts';
import { canonical, type Fields, fieldsOf, listOf, textOf } from '../../../util/shape.ts';
import type { Json, Result } from '../../../util/units.ts';
import type { Main } from '../sibling/dialect.ts';
import type { Sides } from '../weighted/dialect.ts';

/** Host and path by which users reach the Service through the object; null: it names no host. */
export type Address = PreviewCapability['address'];

/** A Service reference: its JSON Pointer, its current value, and the value that would reference another Service. */
export type ServiceName = readonly [pointer: string, name: string, naming?: (service: string) => Json];

/** A sibling route that takes precedence for preview requests and ignores all others. Pure. */
export interface PreviewRoute {
  /** `Kind` and group of the route. */
  readonly isOf: (route: Pick<KubeObject, 'apiVersion' | 'kind'>) => boolean;
  /** Copies the Service's rules with one extra condition, still routed to the Service. */
  readonly copy: (object: KubeObject, service: string, cohort: Cohort) => Result<Made, string>;
  readonly address?: Address;
  /** A conflict with other routes in the namespace; null if there is none. */
  readonly cannot?: (main: Main, cohort: Cohort) => string | null;
  /** The annotation that holds the condition, where the spec has no place for it: without it the copy would take everybody. */
  readonly boundBy?: string;
  /** The Service references in a copy. */
  readonly names: (copy: KubeObject) => readonly ServiceName[];
  /** The copy's status; null if it is accepted or has no status. */
  readonly status?: (route: { readonly ref: ObjectRef; readonly object: KubeObject }) => Verification | null;
}

/** A rule of ours in a user's route. */
export interface PreviewRule {
  /** The Service that it leads to now; null: where another of them does. */
  readonly service: string | null;
  /** JSON Patch tests that the rule has not moved. */
  readonly identity: readonly Operation[];
  readonly point: (service: string) => readonly Operation[];
  readonly remove: readonly Operation[];
}

/** Preview rules that are inserted into the user's own route. Pure. */
export interface PreviewRules {
  /** Puts one before each rule that leads to `service`, with its conditions and one more, leading to `to`. The problem: why it cannot. */
  readonly open: (
    object: KubeObject,
    service: string,
    to: string,
    cohort: Cohort,
  ) => Result<readonly Operation[], string>;
  readonly address?: Address;
  /** They are written with the canary's entry, leading to stable: the proxy learns of their Service before it is needed. */
  readonly standsClosedFirst?: true;
  /** This rollout's rules, in order. `preview` is their target Service, which is the canary's with `match`. */
  readonly rules: (object: KubeObject, service: string, preview: string, cohort?: Cohort) => readonly PreviewRule[];
  /** Their field paths for display: `spec.http[NAME]`. */
  readonly fields: (object: KubeObject, service: string) => readonly string[];
}

/** The `Sides` for reading only a route's preview rules. */
export const previewSides = ({ metadata }: KubeObject, service: string, preview: string): Sides => ({
  namespace: metadata.namespace ?? '',
  service,
  canaryService: null,
  companions: [],
  preview: { cohort: { kind: 'header', name: '', value: '' }, own: { deployment: '', service: preview, relabel: {} } },
});

/** A public address such as `shop.example/pay`; null if the host is missing or a wildcard. */
export const publicAddress = (host: unknown, path: unknown): string | null => {
  const name = textOf(host) ?? '';
  const place = (textOf(path) ?? '').replace(/[*].*$/s, '');
  return name === '' || name.includes('*') ? null : `${name}${place.startsWith('/') ? place : '/'}`;
};

/** The first of several members that has a text. */
export const firstText = (fields: Fields, ...members: readonly string[]): string | null =>
  members.flatMap((member) => textOf(fields[member]) ?? []).find((text) => text !== '') ?? null;

const EVERYTHING = { type: 'PathPrefix', value: '/' };

export const matchesIn = (rules: readonly Fields[]): readonly Fields[] =>
  rules.flatMap(({ matches }) => (listOf(matches).length === 0 ? [{}] : listOf(matches).map(fieldsOf)));

const countIn = (match: Fields, list: 'headers' | 'queryParams'): number => listOf(match[list]).length;

/**
 * Whether a match comes before a user's own, and would not come before its copy with one header more. The order is that of the
 * Gateway API: path, method, number of headers, number of query parameters, and then the older route.
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprouterule
 */
export const wouldLose = (match: Fields, own: Fields, winsTies: boolean): boolean => {
  const placeOf = ({ path, method }: Fields): string => canonical([path ?? EVERYTHING, method ?? null]);
  const headers = countIn(match, 'headers') - countIn(own, 'headers');
  const parameters = countIn(match, 'queryParams') - countIn(own, 'queryParams');
  const isBefore = headers > 0 || (headers === 0 && parameters > 0);
  const staysBefore = headers > 1 || (headers === 1 && (parameters > 0 || (parameters === 0 && winsTies)));
  return placeOf(match) === placeOf(own) && isBefore && !staysBefore;
};

export const LOSES = 'an equally specific rule for another backend would lose requests that match both rules';
