import { type Section, section } from './document.ts';
import { code, type Inline, joined, link, say, toMarkdown } from './inline.ts';

/**
 * A report about the same Deployment from another cluster, when neither cluster has a name. A recreated namespace also
 * counts as another cluster.
 */
export type OtherCluster = {
  /** The namespace and name of the Deployment, such as `shop/checkout`. */
  readonly deployment: string;
} & (
  | { readonly kind: 'comment'; readonly url: string | null }
  /** `taken` is the name of the other cluster's commit status, and `own` is the name of this cluster's. */
  | { readonly kind: 'status'; readonly taken: string; readonly own: string }
);

const OTHER_CLUSTER_TEXT = 'is also released in another cluster, or its namespace was recreated';

const describeOtherReportLocation = (report: OtherCluster): Inline => {
  if (report.kind === 'status')
    return say`The other release has the commit status ${code(report.taken)}, this one ${code(report.own)}.`;
  const comment = 'its own comment';
  return say`The other release has ${report.url === null ? comment : link(comment, report.url)}.`;
};

const NAME_CLUSTERS_ADVICE = say`To tell them apart, name each cluster in its workflow: ${code('cluster-name: NAME')}`;

/**
 * Warns that another cluster also reports on this Deployment, so that readers do not mistake this report for the only
 * one.
 */
export const otherClusterSection = (reports: readonly OtherCluster[]): Section | null => {
  const lines = [...Map.groupBy(reports, ({ deployment }) => deployment)].map(([deployment, deploymentReports]) => {
    const warning = say`⚠️ ${code(deployment)} ${OTHER_CLUSTER_TEXT}.`;
    return toMarkdown(
      joined([warning, ...deploymentReports.map(describeOtherReportLocation), NAME_CLUSTERS_ADVICE], ' '),
    );
  });
  return section(null, lines);
};

/** Formats the warning about another cluster's report for the job log, which cannot show Markdown links. */
export const otherClusterWarning = (report: OtherCluster): string => {
  const place =
    report.kind === 'status'
      ? `has the commit status \`${report.taken}\`; this one's is \`${report.own}\``
      : `has its own comment${report.url === null ? '' : `: ${report.url}`}`;
  return `${report.deployment} ${OTHER_CLUSTER_TEXT}. The other release ${place}. To tell them apart, name each cluster in its workflow: \`cluster-name: NAME\``;
};
