// Checks that the part of a report which a reader sees first does not seem to contradict its own verdict.

const readUnfoldedLines = (report: string): readonly string[] =>
  report
    .replaceAll(/<details.*?<\/details>/gs, '')
    .replaceAll('\u00a0', ' ')
    .split('\n');

const readCells = (row: string): readonly string[] =>
  row
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim());

const checkStepRow = (header: readonly string[], row: readonly string[]): readonly string[] => {
  const [icon, verdict] = [row[0], row.at(-1)];
  const faults: string[] = [];
  for (const [index, heading] of header.entries()) {
    const [title = ''] = heading.split('<br>');
    const [canary = '', stable] = row[index]?.split(' · ') ?? [];
    // A threshold in the header is the reason for a verdict, whatever stable's value is.
    if (stable === undefined || /[≤≥]/.test(title)) continue;
    const isBlamed =
      canary.startsWith('**') || verdict === `failed on ${title.replace(/(,| p99).*/, '').toLowerCase()}`;
    if (icon === '❌' && isBlamed && canary !== '–' && canary.replaceAll('**', '') === stable)
      faults.push(`a failed step shows ${stable} for both versions in "${title}"`);
    const [canaryPercent, stablePercent] = [Number.parseFloat(canary), Number.parseFloat(stable)];
    const isAlarming = title === 'Error rate' && canaryPercent > 2.5 * stablePercent + 2.5;
    if (isAlarming && verdict === 'passed')
      faults.push(`a step passed with an error rate of ${canary} against ${stable}, and gives no reason`);
  }
  return faults;
};

const checkImpact = (headline: string, lines: readonly string[]): readonly string[] => {
  const impact = lines.find((line) => line.startsWith('- **Impact**')) ?? '';
  const isHangOrSlowdown = /latency too high|too slow|get no response|too few jobs|failing their probes/.test(headline);
  const deniesHarm = /\*\*0 user requests failed\*\* out of (?!0 )|of which 0 failed|None of|no failure/.test(impact);
  return isHangOrSlowdown && deniesHarm ? [`a hang or a slowdown is reported as "${impact}"`] : [];
};

export const checkReadability = (report: string): readonly string[] => {
  const lines = readUnfoldedLines(report);
  const headline = lines.find((line) => line.startsWith('### ')) ?? '';
  const faults = [...checkImpact(headline, lines)];
  const isRolloutReport = lines.some((line) => line.startsWith('| | Weight |'));
  for (const line of [headline, ...lines.filter((text) => text.startsWith('- **What failed**'))])
    if (isRolloutReport && /evidence score/i.test(line)) faults.push(`an evidence score is at the top: "${line}"`);
  let header: readonly string[] = [];
  for (const line of lines) {
    if (line.startsWith('| | Weight |')) header = readCells(line);
    else if (line.startsWith('|')) faults.push(...checkStepRow(header, readCells(line)));
    else header = [];
  }
  return faults;
};
