// Identifies an Ingress's controller from its class, annotations and status, to find out whether it supports canary
// Ingresses.
import {
  getIngressAnnotations,
  isNginxCanaryIngress,
  NGINX_ANNOTATION_PREFIX,
  readIngressClass,
} from '../../../base/kube/nginx-ingress.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { truncateIngressText } from './ingress.ts';
import { isServedByIngressNginx, isServedByTraefik } from './version.ts';

/**
 * Matches the usual ingress class names of controllers that support `nginx.ingress.kubernetes.io/canary` annotations.
 * Class names are free text, so this is a heuristic. The class of AKS is documented at
 * https://learn.microsoft.com/azure/aks/app-routing
 */
export const NGINX_COMPATIBLE_CLASS = /nginx|higress|^mse$|^webapprouting\.kubernetes\.azure\.com$/i;

const TRAEFIK_ADVICE =
  "replace it with an IngressRoute (docs/routers/traefik.md), or use Traefik's ingress-nginx provider (class `nginx`)";

/**
 * Ingress classes that do not support canary Ingresses, each with advice on what to use instead. Their controllers
 * treat a second Ingress for the same host and path as a conflict, or as another stable route.
 */
const ADVICE_BY_INGRESS_CLASS: readonly (readonly [pattern: RegExp, instead: string])[] = [
  [/^alb$/, 'set `route: alb/NAME`, with an action annotation that forwards to the Service'],
  [/^skipper/, 'set `route: skipper/NAME`'],
  [/traefik/, TRAEFIK_ADVICE],
  [/contour/, 'use an HTTPProxy'],
  [/kong|cilium|istio|haproxy|gce|azure|agic/, 'use an HTTPRoute'],
  [/ambassador|emissary/, 'use a Mapping'],
  [/openshift/, 'use a Route'],
  [/apisix/, 'use an ApisixRoute'],
  [/tailscale|cloudflare/, 'use `route: replicas`, which splits traffic by pod count'],
  [
    /ngrok|pomerium|netscaler|citrix|voyager|caddy/,
    'use an HTTPRoute if the controller supports its weights, or use `route: replicas`',
  ],
];

/** Matches the annotations of F5's NGINX controller, which rejects a host that appears in two Ingresses. */
const F5_ANNOTATION_PREFIX = /^(?:nginx\.(?:org|com)|appprotect(?:dos)?\.f5\.com)\//;

export const hasF5Annotations = (object: KubeObject): boolean =>
  Object.keys(getIngressAnnotations(object)).some((key) => F5_ANNOTATION_PREFIX.test(key));
export const hasNginxAnnotations = (object: KubeObject): boolean =>
  Object.keys(getIngressAnnotations(object)).some((key) => key.startsWith(NGINX_ANNOTATION_PREFIX));

/**
 * Returns advice on what to use instead if the ingress class belongs to a controller without canary Ingresses. Returns
 * null otherwise.
 */
const findAdviceForIngressClass = (name: string | null): string | null => {
  if (name === null || NGINX_COMPATIBLE_CLASS.test(name)) return null;
  return ADVICE_BY_INGRESS_CLASS.find(([pattern]) => pattern.test(name))?.[1] ?? null;
};

const hasNginxClassOrAnnotations = (object: KubeObject): boolean =>
  NGINX_COMPATIBLE_CLASS.test(readIngressClass(object) ?? '') || hasNginxAnnotations(object);

/**
 * Describes the Ingress's controller if it does not support canary annotations, and returns null otherwise. The result
 * has the start of a clause for messages, and advice on what to use instead.
 */
export const describeOtherClass = (object: KubeObject): { readonly clause: string; readonly advice: string } | null => {
  const name = readIngressClass(object);
  const advice = findAdviceForIngressClass(name);
  if (advice !== null) return { clause: `has class ${truncateIngressText(name ?? '')}, whose controller`, advice };
  // An Ingress without a known class may still be served by Traefik, which is the default class in k3s.
  return isServedByTraefik(object) && !hasNginxClassOrAnnotations(object)
    ? { clause: 'is served by Traefik, which', advice: TRAEFIK_ADVICE }
    : null;
};

/** Annotation prefixes that identify an ingress controller, each with that controller's usual class. */
const CLASS_BY_ANNOTATION_PREFIX: readonly (readonly [prefix: RegExp, className: string])[] = [
  [/^traefik\.ingress\.kubernetes\.io\//, 'traefik'],
  [/^konghq\.com\//, 'kong'],
  [/^haproxy(\.org|-ingress\.github\.io)\//, 'haproxy'],
  [/^appgw\.ingress\.kubernetes\.io\//, 'azure'],
  [/^networking\.gke\.io\//, 'gce'],
  [/^projectcontour\.io\//, 'contour'],
];

/**
 * Guesses the controller of an Ingress without a class from its annotations. The guess is only used as a hint when no
 * route was found, because annotations can outlive a move to another controller.
 */
export const guessController = (object: KubeObject): { readonly key: string; readonly advice: string } | null => {
  if (readIngressClass(object) !== null || hasNginxAnnotations(object)) return null;
  for (const key of Object.keys(getIngressAnnotations(object))) {
    const className = CLASS_BY_ANNOTATION_PREFIX.find(([prefix]) => prefix.test(key))?.[1] ?? null;
    const advice = findAdviceForIngressClass(className);
    if (advice !== null) return { key, advice };
  }
  return null;
};

/**
 * Returns true for a non-canary Ingress whose class, annotations or status show a controller that supports canary
 * annotations. Auto-detection selects only such Ingresses.
 */
export const isNginxCompatibleIngress = (object: KubeObject): boolean =>
  !hasF5Annotations(object) &&
  !isNginxCanaryIngress(object) &&
  describeOtherClass(object) === null &&
  (hasNginxClassOrAnnotations(object) || isServedByIngressNginx(object));
