package adminapi

// SuperUserHeader is in a response that refuses a caller. It lists the schemes in which the server has super users, separated by
// spaces, and is empty if it has none.
const SuperUserHeader = "Troupe-Super-User"
