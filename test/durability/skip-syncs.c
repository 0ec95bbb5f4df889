/* With LD_PRELOAD, fdatasync does nothing. A test of power cuts must notice that. */
int fdatasync(int descriptor) {
  (void)descriptor;
  return 0;
}
