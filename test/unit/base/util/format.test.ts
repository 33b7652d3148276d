import { describe, expect, test } from 'vitest';
import {
  formatCount,
  formatDuration,
  formatNumber,
  formatRate,
  formatRatio,
  formatTime,
  formatWeight,
} from '../../../../src/base/util/format.ts';

describe('number formatting', () => {
  test.each<[string, string]>([
    [formatCount(0), '0'],
    [formatCount(999), '999'],
    [formatCount(1_000), '1,000'],
    [formatCount(1_234_567.4), '1,234,567'],
    [formatWeight(500), '5%'],
    [formatWeight(494), '4.9%'],
    [formatWeight(10_000), '100%'],
    [formatRatio(0), '0%'],
    [formatRatio(0.0008), '0.08%'],
    [formatRatio(0.026), '2.6%'],
    [formatRatio(0.124), '12%'],
    [formatRatio(1), '100%'],
    [formatRate(4, 150), '2.7% (4/150)'],
    [formatRate(0, 3_238), '0% (0/3,238)'],
    [formatNumber(20, '%'), '20%'],
    [formatNumber(0.312, 's'), '312 ms'],
    [formatNumber(1.5, 's'), '1.5 s'],
    [formatNumber(12_345, 'B'), '12,345 B'],
    [formatNumber(3, ''), '3'],
    [formatDuration(-5), '0s'],
    [formatDuration(59_400), '59s'],
    [formatDuration(59_600), '1m'],
    [formatDuration(145_000), '2m25s'],
    [formatDuration(3_600_000), '1h'],
    [formatDuration(3_900_000), '1h5m'],
    [formatTime(Date.parse('2026-03-01T10:04:25Z')), '10:04:25 UTC'],
  ])('the formatted value %s equals %s', (text, expected) => {
    expect(text).toBe(expected);
  });
});
