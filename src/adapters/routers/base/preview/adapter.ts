import type { PatchOperation } from '../../../../base/kube/json-patch.ts';
import type { ManagedObjectContent } from '../../../../base/kube/managed.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../../base/kube/refs.ts';
import type { HeaderPatternType } from '../../../../base/model/header-pattern.ts';
import type { HeaderRouting, Verification } from '../../../../base/model/traffic.ts';
import type { PreviewCapability } from '../../../../base/ports/traffic-router.ts';
import { asArray, asRecord, asString, toCanonicalJson, type UnknownRecord } from '../../../../base/util/shape.ts';
import type { Json, Result } from '../../../../base/util/units.ts';
import type { UserRoute } from '../sibling/adapter.ts';
import type { ServiceNames } from '../weighted/adapter.ts';

/** Returns the host and path at which a route exposes the Service, or null if the route has no host. */
export type FindPublicAddress = PreviewCapability['findPublicAddress'];

/**
 * A field that references a Service: its JSON Pointer, its current value, and a function that builds the value for
 * another Service.
 */
export type ServiceNameField = readonly [pointer: string, name: string, naming?: (service: string) => Json];

/**
 * Describes how to build a preview route: a second route object that takes precedence over the user's route for preview
 * requests, and ignores all others. Its functions are pure.
 */
export interface PreviewRouteAdapter {
  /** The patterns by which the route can match a header's value. */
  readonly supportedPatternTypes: readonly HeaderPatternType[];
  /** Returns true if this adapter handles the route's kind and API group. */
  readonly handlesKind: (route: Pick<KubeObject, 'apiVersion' | 'kind'>) => boolean;
  /**
   * Builds the preview route by copying the user's rules that route to `service`, and adding the preview's header or
   * cookie condition to each. The copied rules still route to `service`.
   */
  readonly buildPreviewRoute: (
    object: KubeObject,
    service: string,
    headerRouting: HeaderRouting,
  ) => Result<ManagedObjectContent, string>;
  readonly findAddress?: FindPublicAddress;
  /**
   * Describes a conflict between the preview route and other routes in the namespace. Returns null if there is none.
   */
  readonly describeObstacle?: (userRoute: UserRoute, headerRouting: HeaderRouting) => string | null;
  /**
   * The annotation that holds the preview condition, if the spec has no field for it. Without that annotation, the
   * preview route would match all requests.
   */
  readonly conditionAnnotation?: string;
  readonly listServiceFields: (copy: KubeObject) => readonly ServiceNameField[];
  /** Reads the preview route's status. Returns null if the route is accepted or has no status. */
  readonly readStatus?: (route: { readonly ref: ObjectRef; readonly object: KubeObject }) => Verification | null;
}

/** A preview rule that the rollout inserted into the user's route. */
export interface PreviewRule {
  /**
   * The Service that the preview rule currently routes to. Null if the rule names its Service only indirectly, such as
   * through an NGINX upstream or an ALB action. That upstream or action is then listed as a `PreviewRule` of its own.
   */
  readonly service: string | null;
  /** JSON Patch `test` operations that fail if the preview rule has moved within the route. */
  readonly identityPreconditions: readonly PatchOperation[];
  readonly pointAtService: (service: string) => readonly PatchOperation[];
  readonly removeOperations: readonly PatchOperation[];
}

/** Describes how to insert preview rules into the user's own route. Its functions are pure. */
export interface PreviewRulesAdapter {
  /** The patterns by which the route can match a header's value. */
  readonly supportedPatternTypes: readonly HeaderPatternType[];
  /**
   * Builds the operations that add a preview rule ahead of each rule for `service`. The new rule has the same
   * conditions plus the preview's header or cookie, and routes to `previewService`. Fails with a reason if that is
   * impossible.
   */
  readonly addRules: (
    object: KubeObject,
    service: string,
    previewService: string,
    headerRouting: HeaderRouting,
  ) => Result<readonly PatchOperation[], string>;
  readonly findAddress?: FindPublicAddress;
  /**
   * Set if the preview rules must be added early, together with the canary backend, and route to stable at first. The
   * proxy then learns of the preview Service before any request is sent to it.
   */
  readonly isCreatedDisabled?: true;
  /**
   * Lists this rollout's preview rules, in order. `preview` is their target Service, which is the canary Service if the
   * `match` input is set.
   */
  readonly listRules: (
    object: KubeObject,
    service: string,
    preview: string,
    headerRouting?: HeaderRouting,
  ) => readonly PreviewRule[];
  /** Lists the field paths of the preview rules for display, such as `spec.http[NAME]`. */
  readonly listWrittenFields: (object: KubeObject, service: string) => readonly string[];
}

/**
 * Builds a minimal `ServiceNames` with stable's Service and the preview Service, which is enough to find a route's
 * preview rules.
 */
export const toPreviewServiceNames = ({ metadata }: KubeObject, service: string, preview: string): ServiceNames => ({
  namespace: metadata.namespace ?? '',
  service,
  canaryService: null,
  copiedResources: [],
  preview: {
    headerRouting: { kind: 'header', name: '', value: '' },
    pod: { deployment: '', service: preview, labelOverrides: {} },
  },
});

/** Formats a public address such as `shop.example/pay`. Returns null if the host is missing or a wildcard. */
export const formatPublicAddress = (host: unknown, path: unknown): string | null => {
  const hostname = asString(host) ?? '';
  const pathPrefix = (asString(path) ?? '').replace(/[*].*$/s, '');
  if (hostname === '' || hostname.includes('*')) return null;
  return `${hostname}${pathPrefix.startsWith('/') ? pathPrefix : '/'}`;
};

const MATCH_ALL_PATHS = { type: 'PathPrefix', value: '/' };

/** Lists the matches of all rules. A rule without matches has one empty match, which selects every request. */
export const listRuleMatches = (rules: readonly { readonly matches?: unknown }[]): readonly UnknownRecord[] =>
  rules.flatMap(({ matches }) => (asArray(matches).length === 0 ? [{}] : asArray(matches).map(asRecord)));

const countMatchConditions = (match: UnknownRecord, list: 'headers' | 'queryParams'): number =>
  asArray(match[list]).length;

/**
 * Returns true if a preview rule would take requests away from another Gateway API rule. That happens if the other
 * rule's `match` outranks stable's, but not the preview's, which has one more header.
 *
 * Matches are ranked by path, method, number of headers, number of query parameters, and then the older route:
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprouterule
 */
export const wouldPreviewOverrideMatch = (
  match: UnknownRecord,
  stableMatch: UnknownRecord,
  winsTies: boolean,
): boolean => {
  const toPathAndMethodKey = ({ path, method }: UnknownRecord): string =>
    toCanonicalJson([path ?? MATCH_ALL_PATHS, method ?? null]);
  const extraHeaders = countMatchConditions(match, 'headers') - countMatchConditions(stableMatch, 'headers');
  const extraParameters = countMatchConditions(match, 'queryParams') - countMatchConditions(stableMatch, 'queryParams');
  const outranksStableMatch = extraHeaders > 0 || (extraHeaders === 0 && extraParameters > 0);
  const outranksPreviewMatch =
    extraHeaders > 1 || (extraHeaders === 1 && (extraParameters > 0 || (extraParameters === 0 && winsTies)));
  return toPathAndMethodKey(match) === toPathAndMethodKey(stableMatch) && outranksStableMatch && !outranksPreviewMatch;
};

export const OVERLAPPING_RULE_REASON =
  'an equally specific rule for another backend would lose requests that match both rules';
