import type { ResourceKind } from '../kube/refs.ts';

/**
 * A mesh or ingress that can split traffic, but that this action does not support. Pre-flight checks report it and
 * suggest an alternative.
 */
export interface UnsupportedRouter {
  /** The product's name for use in messages, such as `Open Service Mesh`. */
  readonly name: string;
  /** The lower-case names that a user may write for this product before the slash in `route`. */
  readonly aliases: readonly string[];
  /** The resource kinds that reveal that this product is installed in a cluster. */
  readonly kinds: readonly (ResourceKind & { readonly isNamespaced: boolean })[];
  /**
   * Route kinds of other projects that this unsupported product also reads, as `PLURAL.GROUP`. A route of these kinds
   * is rejected if the product is installed, which means that the cluster serves one of `kinds`.
   */
  readonly sharedRouteKinds: readonly string[];
  /**
   * Set if the product commonly runs alongside supported routers. It is then reported only if one of its objects
   * references the Service.
   */
  readonly runsBesideRouters?: true;
  /**
   * The reason why the product is unsupported. `advice` suggests an alternative. Both are clauses without a full stop.
   */
  readonly reason: string;
  readonly advice: string;
  /** The section of docs/routers/README.md that has more details, if there is one. */
  readonly docsAnchor?: string;
}
