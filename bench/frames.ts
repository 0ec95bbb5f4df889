/** An Ethernet frame of 1,514 bytes carries 1,448 bytes of a file. */
export const FRAME_SHARE = 1448 / 1514;
