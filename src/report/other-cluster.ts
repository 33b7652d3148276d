import { type Section, section } from './document.ts';
import { code, type Inline, joined, link, say, toMarkdown } from './inline.ts';

/** Where the same Deployment is reported on from another cluster, as neither has a name. One that was made anew is another. */
export type OtherCluster = {
  /** `shop/checkout` */
  readonly deployment: string;
} & (
  | { readonly kind: 'comment'; readonly url: string | null }
  /** `taken`: the name of the commit status that the other one has; `own`: that of this one. */
  | { readonly kind: 'status'; readonly taken: string; readonly own: string }
);

const FACT = 'is also released in another cluster, or its namespace was recreated';

const where = (other: OtherCluster): Inline => {
  if (other.kind === 'status')
    return say`The other release has the commit status ${code(other.taken)}, this one ${code(other.own)}.`;
  const comment = 'its own comment';
  return say`The other release has ${other.url === null ? comment : link(comment, other.url)}.`;
};

const REMEDY = say`To tell them apart, name each cluster in its workflow: ${code('cluster-name: NAME')}`;

/** For whoever reads one report and must not take it for the only one. */
export const otherClusterSection = (others: readonly OtherCluster[]): Section | null => {
  const lines = [...Map.groupBy(others, ({ deployment }) => deployment)].map(([deployment, places]) => {
    const what = say`⚠️ ${code(deployment)} ${FACT}.`;
    return toMarkdown(joined([what, ...places.map(where), REMEDY], ' '));
  });
  return section(null, lines);
};

/** The same for the log, where a link is no link. */
export const otherClusterWarning = (other: OtherCluster): string => {
  const place =
    other.kind === 'status'
      ? `has the commit status \`${other.taken}\`; this one's is \`${other.own}\``
      : `has its own comment${other.url === null ? '' : `: ${other.url}`}`;
  return `${other.deployment} ${FACT}. The other release ${place}. To tell them apart, name each cluster in its workflow: \`cluster-name: NAME\``;
};
