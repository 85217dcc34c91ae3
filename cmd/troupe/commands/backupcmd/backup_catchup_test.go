package backupcmd

import ()
