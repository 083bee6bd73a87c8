import { expect, it } from 'vitest';
import { readOptions } from '../src/options.ts';
import { median, percentile, round } from '../src/report.ts';

it('takes the mean of the two middle samples as the median of an even number', () => {
  expect([median([715, 454]), median([9, 1, 100, 3]), median([])]).toEqual([584.5, 6, 0]);
});

it.each(['--round=2', '--rounds', '--rounds=many', 'extra'])(
  'lists the options after the mistake %s',
  (arg) => {
    expect(() => readOptions([arg], { rounds: 3, quick: false })).toThrow(
      'options: [--rounds 3] [--quick] [--json]',
    );
  },
);

it('sorts samples by value to find a percentile', () => {
  const samples = [100, 9, 20, 3, 1000];
  expect([median(samples), percentile(samples, 0), percentile(samples, 1)]).toEqual([20, 3, 1000]);
  expect(samples).toEqual([100, 9, 20, 3, 1000]);
});

it('rounds to significant digits', () => {
  expect([round(123_456), round(0.001_234_5, 2), round(Infinity)]).toEqual([123_000, 0.0012, Infinity]);
});

it('reads each option with the type of its default, and refuses other input', () => {
  const defaults = { rounds: 3, peer: 'etcd', json: false };
  expect(readOptions(['--rounds', '5', '--json'], defaults)).toEqual({ rounds: 5, peer: 'etcd', json: true });
  expect(() => readOptions(['--rounds', 'five'], defaults)).toThrow('--rounds five: pass a number');
  expect(() => readOptions(['--round', '5'], defaults)).toThrow('--round');
});
