/* The core protocol for Spin: a resource is taken offline and brought online again, and an edit falls anywhere.
 *
 * While online a change is saved (fact 1); after the process has stopped, everything is saved once more; at online
 * the image is restored over the local key before the process starts (fact 2). No times: every order is possible,
 * except that what is pending at the end has been saved by then.
 */
byte node = 1, image = 1;
bool watched = true, edited = false, changed = false, back = false, undone = false;

active proctype operator() {
  atomic { node = 2; edited = true; if :: watched -> changed = true :: else fi }
}

active proctype engine() {
  atomic { changed -> image = node }
}

active proctype resource() {
  byte read;
  watched = false;
  read = node;
  image = read;
  atomic { if :: edited && node == 2 && image == 1 -> undone = true :: else fi; node = image; watched = true }
  back = true
}

active proctype judge() {
  atomic {
    back && edited && (image == 2 || undone || !changed) ->
    if
    :: image == 2 && node == 2 -> c_code { printf("FATES kept\n"); }
    :: else -> c_code { printf("FATES lost\n"); }
    fi
  }
}
