/** A peer expires if it has not been renewed for this many intervals. */
export const LIFETIME_INTERVALS = 2;
/** An unchanged announce renews its peer only if that was last seen longer ago than this share of the interval. */
export const TOUCH_SHARE_OF_INTERVAL = 1 / 4;
