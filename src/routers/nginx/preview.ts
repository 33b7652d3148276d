import { annotationPath } from '../../kube/objects/json-patch.ts';
import { PREFIX } from '../../kube/objects/nginx-ingress.ts';
import type { PreviewFields } from '../base/preview/fields.ts';
import { pathsTo } from './ingress.ts';

const at = (key: string): string => annotationPath(`${PREFIX}${key}`);

/** The only value of a cookie that sends to the canary; there is no field for another. */
const ALWAYS = 'always';
const NOBODY = 'canary-rollout-closed';

/**
 * https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations/#canary: the header comes before the
 * cookie, and both before the weight. Traefik's provider reads the same (pkg/provider/kubernetes/ingress-nginx/build.go).
 */
export const previewFields: PreviewFields = {
  open: ({ kind, name, value }) =>
    kind === 'cookie'
      ? [[at('canary-by-cookie'), name]]
      : [
          [at('canary-by-header'), name],
          [at('canary-by-header-value'), value],
        ],
  closed: ({ kind, name }) =>
    kind === 'cookie'
      ? [[at('canary-by-cookie'), NOBODY]]
      : [
          [at('canary-by-header'), name],
          [at('canary-by-header-value'), NOBODY],
        ],
  address: (object, service) => {
    const [path] = pathsTo(object, service);
    return path === undefined || path.host === '' ? null : `${path.host}${path.path}`;
  },
  cannot: ({ kind, name, value }) =>
    kind === 'cookie' && value !== ALWAYS
      ? `a cookie leads to a canary by the value \`${ALWAYS}\` alone: write \`cookie ${name}=${ALWAYS}\``
      : null,
};
