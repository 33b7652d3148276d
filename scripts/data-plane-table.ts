// Generates the table in docs/concepts/router-blind-spots.md from the routers' data planes.

import { routers } from '../src/adapters/routers/index.ts';
import type { DataPlane } from '../src/base/ports/data-plane.ts';
import { formatInlineCode, renderDocsTable } from './tables.ts';

const formatStableRequirement = ({ readyStableRequirement }: DataPlane): string => {
  if (readyStableRequirement === null) return 'no';
  if (readyStableRequirement === 'unknown') return '*unknown*';
  const { httpStatus, workaround } = readyStableRequirement;
  return workaround === undefined ? `yes: ${httpStatus}` : `yes: ${httpStatus}, unless ${workaround}`;
};

const formatMetricsLimits = (limits: DataPlane['hiddenErrors'], { presetName }: DataPlane): string => {
  if (limits === 'unknown') return '*unknown*';
  if (limits.length === 0) return 'none known';
  return limits
    .map(({ summary, detect }) => (detect !== undefined && presetName !== null ? `**${summary}**` : summary))
    .join('; ');
};

export const renderDataPlaneTable = (): string =>
  renderDocsTable(
    ['Proxy', 'Preset', 'Needs a ready stable', 'Failures not counted as errors', 'Requests left out'],
    [...new Set(routers.flatMap(({ dataPlanes = [] }) => dataPlanes))]
      .toSorted((a, b) => a.title.localeCompare(b.title, 'en'))
      .map((dataPlane) => [
        dataPlane.title,
        dataPlane.presetName === null ? 'none' : formatInlineCode(dataPlane.presetName),
        formatStableRequirement(dataPlane),
        formatMetricsLimits(dataPlane.hiddenErrors, dataPlane),
        formatMetricsLimits(dataPlane.uncountedRequests, dataPlane),
      ]),
  );
