export interface Size {
  readonly peers: number;
  /** Of the fast clock. Two cores must keep up with it. */
  readonly speed: number;
}

export const SIZES = {
  small: { peers: 2_000, speed: 18 },
  medium: { peers: 200_000, speed: 18 },
  large: { peers: 2_000_000, speed: 6 },
} satisfies Record<string, Size>;

export type SizeName = keyof typeof SIZES;
