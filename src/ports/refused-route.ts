import type { ResourceKind } from '../kube/objects/objects.ts';

/** What splits traffic in some clusters, and no router works with: told with what to do instead. */
export interface RefusedRoute {
  /** For sentences: `Open Service Mesh`. */
  readonly name: string;
  /** What a user may write for it before the slash of `route`, lower case. */
  readonly words: readonly string[];
  /** By which it is known in a cluster. */
  readonly kinds: readonly (ResourceKind & { readonly isNamespaced: boolean })[];
  /** `PLURAL.GROUP` of others' kinds that it works by: a route of one is refused where the cluster serves `kinds`. */
  readonly takes: readonly string[];
  /** It works beside what routers know, so that a cluster that serves it has nothing wrong: told where it names the Service. */
  readonly isUsual?: true;
  /** Why not, and what to do instead: each a clause without a full stop. */
  readonly why: string;
  readonly wayOut: string;
  /** Its page in docs/routers, where there is more to say. */
  readonly page?: string;
}
