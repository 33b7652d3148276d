import { type Fields, listOf, textOf } from '../../util/shape.ts';
import type { Route, Rule } from '../base/weighted/dialect.ts';
import { ofRole } from '../base/weighted/rules.ts';
import { upstreamsOf } from './upstreams.ts';

/**
 * A route whose one action the rollout writes as splits. The controller gives NGINX two locations for it then: that of the
 * path has nothing but a jump to that of the split, with all settings. With `matches` or splits a route is written so already.
 * Tried with NGINX 1.22. https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5): internal/configs/virtualserver.go
 * (generateDefaultSplitsConfig), version2/nginx.virtualserver.tmpl (InternalRedirectLocations)
 */
export interface Opened {
  readonly rule: Rule;
  readonly path: string;
  readonly fields: Fields;
  /** Stable's. */
  readonly upstream: Fields;
}

export const openedRules = (route: Route, ours: readonly Rule[]): readonly Opened[] =>
  ours.flatMap((rule) =>
    ofRole(rule, 'stable').flatMap(({ fields, pair }) => {
      const path = textOf(fields['path']);
      if (path === null || fields['splits'] !== undefined || listOf(fields['matches']).length > 0) return [];
      const upstream = upstreamsOf(route.object).find(({ name }) => name === pair) ?? {};
      return [{ rule, path, fields, upstream }];
    }),
  );
